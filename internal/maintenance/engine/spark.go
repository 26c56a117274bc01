package engine

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/google/uuid"
	"google.golang.org/protobuf/encoding/protowire"
)

// The numbers of the fields in Spark Connect's protocol that a statement needs.
const (
	requestSession, requestUser, requestPlan = 1, 2, 3 // of ExecutePlanRequest; ReleaseSessionRequest has the first two
	userID                                   = 1       // of UserContext
	planRoot                                 = 1       // of Plan
	relationSQL                              = 10      // of Relation
	sqlQuery                                 = 1       // of SQL
)

// sparkStatement returns the statement that calls Iceberg's procedure rewrite_data_files. It sets the strategy, because the default
// strategy would lose a table's sort order. It also sets delete-file-threshold. Without that option, two kinds of deletes would
// never cause a rewrite: equality deletes, and position deletes that name several files.
func (e *Engine) sparkStatement(t Table) string {
	var parts []string
	for _, name := range slices.Concat([]string{e.catalog}, t.Namespace, []string{t.Name}) {
		parts = append(parts, quote(name, "`"))
	}
	literal := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(strings.Join(parts, "."))
	strategy := "binpack"
	if t.Sorted {
		strategy = "sort"
	}
	return fmt.Sprintf("CALL %s.system.rewrite_data_files(table => '%s', strategy => '%s', options => map('delete-file-threshold', '1'))", parts[0], literal, strategy)
}

// misreadBySpark returns how Spark would misread the name of a table, or "".
func (e *Engine) misreadBySpark(t Table) string {
	if strings.Contains(e.sparkStatement(t), "${") {
		return `replaces "${" in a name by one of its settings`
	}
	return ""
}

func field(number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
}

// runOnSpark runs the statement in a session of its own. Releasing the session interrupts any statement that still runs in it.
func (e *Engine) runOnSpark(ctx context.Context, client *http.Client, t Table) error {
	session := slices.Concat(field(requestSession, []byte(uuid.NewString())), field(requestUser, field(userID, []byte(e.user))))
	plan := field(requestPlan, field(planRoot, field(relationSQL, field(sqlQuery, []byte(e.sparkStatement(t))))))
	err := e.callSpark(ctx, client, "ExecutePlan", slices.Concat(session, plan))
	releasing, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout)
	defer cancel()
	_ = e.callSpark(releasing, client, "ReleaseSession", session) // otherwise it ends when it has been idle
	return err
}

// callSpark makes one call of gRPC, and returns its status.
func (e *Engine) callSpark(ctx context.Context, client *http.Client, method string, message []byte) error {
	const uncompressed = 0
	body := append(binary.BigEndian.AppendUint32([]byte{uncompressed}, uint32(len(message))), message...)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.base.String()+"/spark.connect.SparkConnectService/"+method, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/grpc")
	req.Header.Set("TE", "trailers")
	if e.sendsSecret() {
		req.Header.Set("Authorization", "Bearer "+e.Secret)
	}
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if _, err := io.Copy(io.Discard, res.Body); err != nil {
		return err
	}
	// A call that fails at once has its status in the header.
	value := func(name string) string { return cmp.Or(res.Trailer.Get(name), res.Header.Get(name)) }
	switch status := value("Grpc-Status"); status {
	case "0":
		return nil
	case "":
		return fmt.Errorf("the response %s is not from Spark Connect", res.Status)
	default:
		text, _ := url.PathUnescape(value("Grpc-Message"))
		return errors.New(cmp.Or(text, "status "+status+" of gRPC"))
	}
}
