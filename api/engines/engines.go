// Package engines generates the settings with which an engine connects to a warehouse. "floeberg connect" and the console show
// these settings, and the tests in test/conformance run the engines with them.
package engines

import (
	"fmt"
	"strings"
)

// Engine is a client of the catalog.
type Engine struct {
	// ID identifies the engine in "floeberg connect". Name is its display name.
	ID, Name string
	// Place says which file or session the generated configuration belongs in.
	Place string

	// signs is true if the engine can let the catalog sign its requests to S3.
	signs bool
	// sessionOnly is true if the engine ignores S3 credentials that have no session token.
	sessionOnly bool
	// java is true if the engine uses the S3 client of Iceberg's Java library.
	java bool
	// storeCA is the instruction for making the engine trust an object store's private CA.
	storeCA string
	// versions are the engine's supported versions, each with its own jars. The first is the default.
	versions []string
	write    func(*draft)
}

// All returns the engines.
func All() []Engine {
	return []Engine{
		{ID: "pyiceberg", Name: "PyIceberg", Place: "the beginning of a Python program", signs: true, storeCA: pythonStoreCA, write: pyiceberg},
		{ID: "duckdb", Name: "DuckDB", Place: "a DuckDB session", storeCA: systemStoreCA, write: duckdb},
		{ID: "spark", Name: "Spark", Place: "conf/spark-defaults.conf", signs: true, java: true, storeCA: javaStoreCA, versions: []string{"4.1", "4.0", "3.5"}, write: spark},
		{ID: "trino", Name: "Trino", Place: "etc/catalog/floeberg.properties", sessionOnly: true, storeCA: javaStoreCA, write: trino},
		{ID: "flink", Name: "Flink", Place: "Flink's SQL client", signs: true, java: true, storeCA: javaStoreCA, versions: []string{"2.1"}, write: flink},
		{ID: "kafka-connect", Name: "Kafka Connect", Place: "the properties file of a connector", signs: true, java: true, storeCA: javaStoreCA, write: kafkaConnect},
		{ID: "clickhouse", Name: "ClickHouse", Place: "a ClickHouse session", storeCA: systemStoreCA, write: clickhouse},
	}
}

// IDs returns the ids of all engines.
func IDs() (ids []string) {
	for _, e := range All() {
		ids = append(ids, e.ID)
	}
	return ids
}

// Find returns the engine with an id or a name, in upper or lower case.
func Find(name string) (Engine, error) {
	for _, e := range All() {
		if strings.EqualFold(name, e.ID) || strings.EqualFold(name, e.Name) {
			return e, nil
		}
	}
	return Engine{}, fmt.Errorf("unknown engine %q: expected one of %s", name, strings.Join(IDs(), ", "))
}

// Snippet has the settings of an engine.
type Snippet struct {
	// Text is the whole content of the engine's file or statement.
	Text string `json:"text"`
	// Jars are the Maven coordinates of the libraries that the user must install.
	Jars  []string `json:"jars,omitempty"`
	Notes []Note   `json:"notes"`
}

// Note is an instruction or a hint that accompanies an engine's configuration text.
type Note struct {
	Text string `json:"text"`
	// Code has the lines that the note introduces.
	Code string `json:"code,omitempty"`
	// Shell is true if the code is a shell script.
	Shell bool `json:"shell,omitempty"`
	// Step is the step that the note belongs to.
	Step Step `json:"-"`
}

// Step is a part of an engine's setup.
type Step int

// A user installs the engine, gives it a key, and then connects it.
const (
	StepConnect Step = iota
	StepInstall
	StepKey
)

// Snippet returns the engine's settings. If the engine can't work with the target, the error says how to fix that.
func (e Engine) Snippet(t Target) (*Snippet, error) {
	if err := t.check(); err != nil {
		return nil, err
	}
	way, err := e.delegation(&t)
	if err != nil {
		return nil, err
	}
	d := &draft{Target: t, engine: e, way: way, out: Snippet{Notes: []Note{}}}
	if err := d.chooseVersion(); err != nil {
		return nil, err
	}
	d.noteStore()
	e.write(d)
	if t.secure() && t.CA == "" {
		d.note("If the catalog's certificate is from a private CA, run floeberg connect %s --engine-ca ca.crt instead.", e.ID)
	}
	return &d.out, nil
}
