package app_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

// TestRecordedTrino replays the authorization requests of a real Trino, interleaved with the recorded catalog changes.
// With the recorded responses, Trino returned the correct rows. To record them again:
//
//	go test -tags engines,long_trino ./test/conformance -run TestSharedTrino -record-trino
func TestRecordedTrino(t *testing.T) {
	t.Parallel()
	recorded, err := os.ReadFile("testdata/trino.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	warehouse := "file://" + t.TempDir()
	n := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey, "warehouse": warehouse, "trino-access-control": "on", "trino-groups-map": "ops=admin", "log-level": "info"})
	for line := range strings.Lines(strings.ReplaceAll(string(recorded), "s3://lake/warehouse", warehouse)) {
		var exchange struct {
			Request      string
			Body, Answer json.RawMessage
		}
		if err := json.Unmarshal([]byte(line), &exchange); err != nil {
			t.Fatal(err)
		}
		method, path, _ := strings.Cut(exchange.Request, " ")
		code, response := n.try(t, method, path, string(exchange.Body))
		if code < 200 || code >= 300 || exchange.Answer != nil && strings.ReplaceAll(response, `\u0026`, "&") != string(exchange.Answer) {
			t.Fatalf("%s got %d %s", line, code, response)
		}
	}
}
