import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.JobStatus;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.execution.ExecutionState;
import org.apache.flink.runtime.jobgraph.SavepointRestoreSettings;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.source.legacy.SourceFunction;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;

/**
 * A Flink cluster in one JVM, with one streaming job. The test decides when events arrive and when a checkpoint is taken.
 *
 * <p>The argument is a folder for checkpoints. Each line of the input is a command with its arguments, as a list in JSON. Each
 * line of the output is the result as a list in JSON, or an error as a string.
 */
public class Flink {
  /** All events so far, like a topic of Kafka. Each has an id and a value; a negative value deletes the id. */
  static final List<long[]> events = Collections.synchronizedList(new ArrayList<>());

  /** The number of events that the running job has read, or -1 before its source runs. */
  static volatile int consumed;

  static final Map<String, String> settings = new HashMap<>(Map.of(
      "rest.bind-address", "127.0.0.1", "rest.bind-port", "0", "jobmanager.bind-host", "127.0.0.1", "taskmanager.bind-host", "127.0.0.1",
      // A busy machine must not count as a lost one.
      "heartbeat.timeout", "10 min", "pekko.ask.timeout", "10 min",
      // The first failure ends the job, so that the test sees it.
      "restart-strategy.type", "none",
      "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION",
      // The changes of an id are already in order.
      "table.exec.sink.upsert-materialize", "NONE"));

  static MiniCluster cluster;
  static JobID job;

  /** True once all tasks of the job have begun to run. */
  static boolean started;

  /** Reads the events, from the position in the checkpoint on. */
  static class Source implements SourceFunction<long[]>, CheckpointedFunction {
    private transient ListState<Integer> saved;
    private int next;
    private volatile boolean cancelled;

    @Override
    public void run(SourceContext<long[]> context) throws InterruptedException {
      while (!cancelled) {
        synchronized (context.getCheckpointLock()) {
          while (next < events.size()) {
            context.collect(events.get(next++));
          }
          consumed = next;
        }
        Thread.sleep(20);
      }
    }

    @Override
    public void cancel() {
      cancelled = true;
    }

    @Override
    public void initializeState(FunctionInitializationContext context) throws Exception {
      saved = context.getOperatorStateStore().getListState(new ListStateDescriptor<>("next", Types.INT));
      saved.get().forEach(position -> next = position);
    }

    @Override
    public void snapshotState(FunctionSnapshotContext context) throws Exception {
      saved.update(List.of(next));
    }
  }

  /** Runs statements in batch mode, and returns the first column of the last one. */
  static List<String> batch(List<String> statements) throws Exception {
    var tables = TableEnvironment.create(EnvironmentSettings.newInstance().inBatchMode().withConfiguration(Configuration.fromMap(settings)).build());
    tables.getConfig().set("parallelism.default", "1").set("table.exec.iceberg.infer-source-parallelism", "false");
    List<String> column = new ArrayList<>();
    for (String statement : statements) {
      column.clear();
      if (statement.startsWith("INSERT")) { // Closing its result would cancel a job whose cluster has ended.
        tables.executeSql(statement).await();
        continue;
      }
      try (var rows = tables.executeSql(statement).collect()) {
        rows.forEachRemaining(row -> column.add(String.valueOf(row.getField(0))));
      }
    }
    return column;
  }

  /**
   * Starts all INSERT statements as one job with parallelism 2, from a checkpoint unless that is empty. The view "events" has a
   * row for each event, and the view "changes" has them as a changelog.
   */
  static void start(String checkpoint, List<String> statements) throws Exception {
    var env = new StreamExecutionEnvironment(Configuration.fromMap(settings)).setParallelism(2).enableCheckpointing(Long.MAX_VALUE / 2);
    var tables = StreamTableEnvironment.create(env);
    var byId = env.addSource(new Source()).keyBy(event -> event[0], Types.LONG);
    var columns = Types.ROW_NAMED(new String[] {"id", "v"}, Types.LONG, Types.LONG);
    tables.createTemporaryView("events", tables.fromDataStream(byId.map(e -> Row.of(e[0], e[1]), columns)));
    tables.createTemporaryView("changes", tables.fromChangelogStream(byId.map(e -> Row.ofKind(e[1] < 0 ? RowKind.DELETE : RowKind.INSERT, e[0], e[1]), columns)));
    var inserts = tables.createStatementSet();
    for (String statement : statements) {
      if (statement.startsWith("INSERT")) {
        inserts.addInsertSql(statement);
      } else {
        tables.executeSql(statement);
      }
    }
    inserts.attachAsDataStream();
    var graph = env.getStreamGraph().getJobGraph();
    if (!checkpoint.isEmpty()) {
      graph.setSavepointRestoreSettings(SavepointRestoreSettings.forPath(checkpoint));
    }
    consumed = -1;
    started = false;
    job = cluster.submitJob(graph).get().getJobID();
  }

  /** Reports whether all tasks run and have been given all events. Throws the job's failure, if there is one. */
  static boolean caughtUp() throws Exception {
    if (cluster.getJobStatus(job).get().isGloballyTerminalState()) {
      cluster.requestJobResult(job).get().toJobExecutionResult(Flink.class.getClassLoader());
    }
    if (!started) {
      var graph = cluster.getExecutionGraph(job).get();
      started = graph.getState() == JobStatus.RUNNING;
      graph.getAllExecutionVertices().forEach(task -> started &= task.getExecutionState() == ExecutionState.RUNNING);
    }
    return started && consumed == events.size();
  }

  /** Takes a checkpoint and returns its path. */
  static String checkpoint() throws Exception {
    try {
      return cluster.triggerCheckpoint(job).get();
    } catch (ExecutionException e) {
      var failure = cluster.getExecutionGraph(job).get().getFailureInfo();
      throw failure == null ? e : new ExecutionException(failure.getException());
    }
  }

  static List<String> execute(String command, List<String> arguments) throws Exception {
    switch (command) {
      case "batch":
        return batch(arguments);
      case "start":
        start(arguments.get(0), arguments.subList(1, arguments.size()));
        return List.of();
      case "emit":
        for (String event : arguments) {
          String[] fields = event.split(" ");
          events.add(new long[] {Long.parseLong(fields[0]), Long.parseLong(fields[1])});
        }
        return List.of();
      case "caught up":
        return List.of(String.valueOf(caughtUp()));
      case "checkpoint":
        return List.of(checkpoint());
      case "cancel":
        cluster.cancelJob(job).get();
        cluster.requestJobResult(job).get();
        return List.of();
      default:
        throw new IllegalArgumentException("unknown command " + command);
    }
  }

  public static void main(String[] args) throws Exception {
    PrintStream answers = System.out;
    System.setOut(System.err);
    settings.put("execution.checkpointing.dir", "file://" + args[0]);
    cluster = new MiniCluster(new MiniClusterConfiguration.Builder().setConfiguration(Configuration.fromMap(settings)).setNumSlotsPerTaskManager(4).build());
    cluster.start();
    var json = new ObjectMapper();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      List<String> words = List.of(json.readValue(line, String[].class));
      try {
        answers.println(json.writeValueAsString(execute(words.get(0), words.subList(1, words.size()))));
      } catch (Exception | LinkageError e) {
        var trace = new StringWriter();
        e.printStackTrace(new PrintWriter(trace));
        answers.println(json.writeValueAsString(trace.toString()));
      }
    }
    Runtime.getRuntime().halt(0);
  }
}
