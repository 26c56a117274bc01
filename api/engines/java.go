package engines

import (
	"fmt"
	"path"
	"strings"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// icebergJar returns the Maven coordinates of a part of Iceberg, in the version that the tests run.
func icebergJar(name string) string { return "org.apache.iceberg:iceberg-" + name + ":1.12.0" }

// clouds has the name of Iceberg's module for each kind of object store.
var clouds = map[string]string{storeS3: "aws", storeGoogle: "gcp", storeAzure: "azure"}

// withBundle appends the jar with Iceberg's client libraries for the target's object store to jars. If Iceberg has no such bundle for the
// store, withBundle returns jars unchanged.
func (d *draft) withBundle(jars ...string) []string {
	if cloud := clouds[d.Store]; cloud != "" {
		return append(jars, icebergJar(cloud+"-bundle"))
	}
	return jars
}

// noteJars adds a note that lists the jars that the user must install. It appends Hadoop's client jars, because Iceberg does not
// start without them.
func (d *draft) noteJars(text string, jars []string) {
	d.out.Jars = append(jars, "org.apache.hadoop:hadoop-client-api:3.5.0", "org.apache.hadoop:hadoop-client-runtime:3.5.0")
	d.noteLines(text, d.out.Jars...)
	d.lastNoteIs(StepInstall)
}

// besideCA returns the path of a file that is derived from the CA file and stored next to it.
func (d *draft) besideCA(suffix string) string {
	return strings.TrimSuffix(d.CA, path.Ext(d.CA)) + suffix
}

// trustStore adds the commands that create a trust store, and returns the JVM options that select it. The new store starts as a
// copy of Java's default trust store, because the JVM also uses it to verify the object store and Maven Central.
func (d *draft) trustStore() []string {
	store := d.besideCA("-trust.jks")
	d.noteCommands(fmt.Sprintf("On each machine of %s, make a trust store with Java's CAs and the catalog's, which must be the first in its file:", d.engine.Name),
		`install -m 0644 "$(dirname "$(readlink -f "$(command -v keytool)")")/../lib/security/cacerts" `+usertext.ShellWord(store),
		fmt.Sprintf("keytool -importcert -noprompt -alias floeberg-catalog -file %s -keystore %s -storepass changeit", usertext.ShellWord(d.CA), usertext.ShellWord(store)))
	return []string{"-Djavax.net.ssl.trustStore=" + store, "-Djavax.net.ssl.trustStorePassword=changeit"}
}

// javaOptions joins options for Spark or JAVA_TOOL_OPTIONS.
func javaOptions(options []string) string {
	words := make([]string, len(options))
	for i, option := range options {
		if words[i] = option; strings.ContainsAny(option, " '") {
			words[i] = `"` + option + `"`
		}
	}
	return strings.Join(words, " ")
}

// trustByEnvironment adds a note on how to trust a private CA through JAVA_TOOL_OPTIONS, so that the engine's own options need no change.
func (d *draft) trustByEnvironment() {
	if d.private() {
		options := javaOptions(d.trustStore())
		d.noteCommands(fmt.Sprintf("Start each process of %s with this variable:", d.engine.Name), "export JAVA_TOOL_OPTIONS="+usertext.ShellWord(options))
	}
}

// javaCatalog returns the catalog properties for a Java client, including the API key. The argument variable is the
// engine's expression for reading the key from the environment; see [draft.key].
func (d *draft) javaCatalog(variable string) []setting {
	// Iceberg 1.12 retries connection resets and server errors by default, but can't be configured to retry a timeout. This socket timeout
	// makes a request to a dead machine fail after one minute instead of three. One minute is still enough for HAProxy, which gives
	// a request 20 seconds in its queue, and 35 on a node.
	settings := append(d.catalog(), setting{"rest.client.socket-timeout-ms", "60000"})
	if !d.NeedsKey {
		return settings
	}
	settings = append(settings, setting{"token", d.key(variable)})
	if d.LoginToken {
		settings = append(settings, setting{"token-refresh-enabled", "false"})
	}
	return settings
}
