//go:build engines

package cluster_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// TestDrillGivesNoWriteAccess compares an admin's access to the files of a table in production and in a drill.
func TestDrillGivesNoWriteAccess(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	store := minioserver.Start(t, "lake")
	for _, credentials := range []string{"vended", "shared"} {
		t.Run(credentials, func(t *testing.T) {
			o := cluster.Options{
				Nodes: 1, Warehouse: "s3://lake/" + credentials, Args: []string{"--backup-store", t.TempDir()},
				S3: &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
			}
			if credentials == "vended" {
				o.Args = append(o.Args, "--s3-sts-endpoint", store.Endpoint)
			}
			production, drill := start(t, o), start(t, o)
			if credentials == "shared" {
				outputOf(t, production.Nodes[0], "warehouse update default --share-credentials")
			}
			l := newLake(t, production.Client(), store)
			name, table := must.Table(t, l.c, l.ns)
			path, key := l.c.TablePath(l.ns, name), strings.TrimPrefix(table.Metadata.Location, "s3://lake/")+"/data/rows.parquet"
			outputOf(t, drill.Nodes[0], backUpForDrill(t, production.Nodes[0]))

			fromJava := http.Header{"X-Client-Version": {"Apache Iceberg 1.12.0"}} // Other clients can't delete in production either.
			access := func(c *client.Client) (allowed string) {
				record := func(operation string, ok bool) {
					if ok {
						allowed += operation + " "
					}
				}
				var loaded struct{ Config map[string]string }
				if err := must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodGet, Path: path, Header: fromJava}).Decode(&loaded); err != nil {
					t.Fatal(err)
				}
				s3 := l.s3(loaded.Config["s3.access-key-id"], loaded.Config["s3.secret-access-key"], loaded.Config["s3.session-token"])
				record("delete", s3.RemoveObject(t.Context(), "lake", key, minio.RemoveObjectOptions{}) == nil)
				_, err := s3.PutObject(t.Context(), "lake", key, strings.NewReader("rows"), 4, minio.PutObjectOptions{})
				record("write", err == nil)
				_, err = s3.StatObject(t.Context(), "lake", key, minio.StatObjectOptions{})
				record("read", err == nil)
				for _, method := range []string{http.MethodGet, http.MethodPut, http.MethodDelete} {
					body := client.Object{"region": store.Region, "method": method, "uri": store.Endpoint + "/lake/" + key, "headers": client.Object{}}
					sign := client.Request{Method: http.MethodPost, Path: path + "/sign", Body: body, Header: fromJava}
					record("sign-"+method, must.Send(t, c, sign).Status == http.StatusOK)
				}
				return strings.TrimSpace(allowed)
			}
			if got := access(l.c); got != "delete write read sign-GET sign-PUT sign-DELETE" {
				t.Errorf("production allows only %q", got)
			}
			if got, want := access(drill.Client()), map[string]string{"vended": "read sign-GET", "shared": "sign-GET"}[credentials]; got != want {
				t.Errorf("the drill allows %q, want %q", got, want)
			}
		})
	}
}
