import com.sun.net.httpserver.HttpServer;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hive.metastore.MetaStorePreEventListener;
import org.apache.hadoop.hive.metastore.api.ThriftHiveMetastore;
import org.apache.hadoop.hive.metastore.events.PreEventContext;
import org.apache.thrift.server.TThreadPoolServer;
import org.apache.thrift.transport.TServerSocket;

/**
 * Runs the metastore of Hive 2, 3 or 4 on loopback: Metastore THRIFT_PORT HTTP_PORT LOCKS LISTENER. Hive's own main method would listen on all
 * addresses. The HTTP port lists the folders that the metastore has deleted. The property "postgres" is the URL of a database to use instead of Derby.
 */
public class Metastore {
  static final String HIVE = "org.apache.hadoop.hive.metastore.";
  static final Set<String> folders = ConcurrentHashMap.newKeySet();
  static final Set<String> deleted = ConcurrentHashMap.newKeySet();

  public static void main(String[] args) throws Exception {
    boolean two = find(HIVE + "conf.MetastoreConf") == null;
    boolean four = find(HIVE + "HMSHandler") != null;
    Configuration conf =
        (Configuration) (two ? find("org.apache.hadoop.hive.conf.HiveConf").getConstructor().newInstance() : call("conf.MetastoreConf", "newMetastoreConf"));
    conf.set("javax.jdo.option.ConnectionURL", "jdbc:derby:memory:hive;create=true");
    conf.set("datanucleus.schema.autoCreateAll", "true");
    conf.set("datanucleus.connectionPoolingType", "HikariCP");
    conf.set("hive.metastore.schema.verification", "false");
    conf.set("hive.metastore.warehouse.dir", "s3a://lake/hive");
    conf.set("hive.warehouse.subdir.inherit.perms", "false");
    conf.set("metastore.expression.proxy", HIVE + "DefaultPartitionExpressionProxy");
    conf.set("metastore.task.threads.always", HIVE + "events.EventCleanerTask");
    conf.set("hive.hmshandler.retry.interval", "100ms"); // Hive 3 repeats a drop that its database refuses ten times.
    conf.setClass("fs.s3a.impl", Folders.class, RawLocalFileSystem.class);
    conf.setClass("fs.s3.impl", Folders.class, RawLocalFileSystem.class);
    if (Boolean.parseBoolean(args[3])) {
      conf.set("hive.metastore.pre.event.listeners", Listener.class.getName());
    }
    boolean locks = Boolean.parseBoolean(args[2]);
    String postgres = System.getProperty("postgres");
    if (postgres != null) {
      conf.set("javax.jdo.option.ConnectionURL", postgres);
      conf.set("javax.jdo.option.ConnectionDriverName", "org.postgresql.Driver");
      conf.set("javax.jdo.option.ConnectionUserName", "hive");
      conf.set("datanucleus.schema.autoCreateAll", "false");
    } else if (locks && four) {
      createLockTables(conf.get("javax.jdo.option.ConnectionURL"));
    } else if (locks) {
      call("txn.TxnDbUtil", "prepDb", conf);
    }

    Object handler;
    if (four) {
      Object base = find(HIVE + "HMSHandler").getConstructor(String.class, Configuration.class).newInstance("test", conf);
      handler = withLockCallsInTurn(call("HMSHandlerProxyFactory", "getProxy", conf, base, false));
    } else {
      Object base = find(HIVE + "HiveMetaStore$HMSHandler").getConstructor(String.class, conf.getClass(), boolean.class).newInstance("test", conf, false);
      handler = call("RetryingHMSHandler", "getProxy", conf, base, false);
    }
    TServerSocket socket = new TServerSocket(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0])));

    HttpServer http = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[1])), 0);
    http.createContext("/", exchange -> {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(String.join("\n", deleted).getBytes());
      exchange.close();
    });
    http.start();
    new TThreadPoolServer(new TThreadPoolServer.Args(socket).processor(new ThriftHiveMetastore.Processor<>((ThriftHiveMetastore.Iface) handler))).serve();
  }

  /** With Derby, Hive 4 takes a mutex of its own inside a transaction. Two calls about locks at once can then wait for each other. */
  static Object withLockCallsInTurn(Object handler) {
    return Proxy.newProxyInstance(Metastore.class.getClassLoader(), new Class<?>[] {ThriftHiveMetastore.Iface.class}, (proxy, method, args) -> {
      synchronized (method.getName().contains("lock") ? handler : new Object()) {
        try {
          return method.invoke(handler, args);
        } catch (InvocationTargetException e) {
          throw e.getCause();
        }
      }
    });
  }

  /** The jars of Hive 4 have no schema for these tables. */
  static void createLockTables(String url) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url); Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE HIVE_LOCKS (HL_LOCK_EXT_ID bigint NOT NULL, HL_LOCK_INT_ID bigint NOT NULL, HL_TXNID bigint, HL_DB varchar(128),"
          + " HL_TABLE varchar(256), HL_PARTITION varchar(767), HL_LOCK_STATE char(1), HL_LOCK_TYPE char(1), HL_LAST_HEARTBEAT bigint,"
          + " HL_ACQUIRED_AT bigint, HL_USER varchar(128), HL_HOST varchar(128), HL_HEARTBEAT_COUNT integer, HL_AGENT_INFO varchar(128),"
          + " HL_BLOCKEDBY_EXT_ID bigint, HL_BLOCKEDBY_INT_ID bigint, PRIMARY KEY (HL_LOCK_EXT_ID, HL_LOCK_INT_ID))");
      sql.execute("CREATE TABLE NEXT_LOCK_ID (NL_NEXT bigint)");
      sql.execute("INSERT INTO NEXT_LOCK_ID VALUES (1)");
      sql.execute("CREATE TABLE TXN_LOCK_TBL (TXN_LOCK bigint)");
      sql.execute("INSERT INTO TXN_LOCK_TBL VALUES (1)");
      sql.execute("CREATE TABLE AUX_TABLE (MT_KEY1 varchar(128) NOT NULL, MT_KEY2 bigint NOT NULL, MT_COMMENT varchar(255), PRIMARY KEY (MT_KEY1, MT_KEY2))");
    }
  }

  static Class<?> find(String name) {
    try {
      return Class.forName(name, false, Metastore.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      return null;
    }
  }

  /** Calls a static method whose types differ between the versions. */
  static Object call(String type, String name, Object... args) throws Exception {
    for (Method method : find(HIVE + type).getMethods()) {
      if (method.getName().equals(name) && method.getParameterCount() == args.length) {
        return method.invoke(null, args);
      }
    }
    throw new NoSuchMethodException(type + "." + name);
  }

  /** A plugin that allows all requests. */
  public static class Listener extends MetaStorePreEventListener {
    public Listener(Configuration conf) {
      super(conf);
    }

    @Override
    public void onEvent(PreEventContext event) {}
  }

  /** Replaces the client for S3, whose jars have 500 MB. The metastore only makes and deletes folders. */
  public static class Folders extends RawLocalFileSystem {
    @Override
    public URI getUri() {
      return URI.create("s3a://lake");
    }

    @Override
    public FileStatus getFileStatus(Path path) throws IOException {
      if (!folders.contains(path.toString())) {
        throw new FileNotFoundException(path.toString());
      }
      return new FileStatus(0, true, 1, 1, 0, path);
    }

    @Override
    public boolean exists(Path path) {
      return folders.contains(path.toString());
    }

    @Override
    public FileStatus[] listStatus(Path path) {
      return new FileStatus[0];
    }

    @Override
    public boolean mkdirs(Path path) {
      folders.add(path.toString());
      return true;
    }

    @Override
    public boolean mkdirs(Path path, FsPermission permission) {
      return mkdirs(path);
    }

    @Override
    public boolean delete(Path path, boolean recursive) {
      deleted.add(path.toString());
      folders.remove(path.toString());
      return true;
    }
  }
}
