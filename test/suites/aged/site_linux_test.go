//go:build aged

package aged

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/process"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

const (
	bucket       = "lake"
	bucketURL    = "s3://" + bucket + "/"
	management   = "/management/v1"
	warehouseAPI = management + "/warehouses/default"
)

type object = client.Object

// site is three nodes with TLS, and their MinIO.
type site struct {
	*cluster.Cluster
	b     *testing.B
	admin *client.Client
	store *minio.Client
}

// tlsHost is a cluster.Host for the local machine. Its Dial method always connects with TLS.
type tlsHost struct{ dialer tls.Dialer }

func (*tlsHost) Address() string           { return "127.0.0.1" }
func (*tlsHost) Start(cmd *exec.Cmd) error { return process.Start(cmd) }
func (h *tlsHost) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return h.dialer.DialContext(ctx, network, address)
}

// open starts the site that is stored in dir. If dir does not exist, it creates a new site there.
func open(b *testing.B, dir string, args ...string) *site {
	var newBuckets []string
	if _, err := os.Stat(dir); err != nil {
		newBuckets = []string{bucket}
		check(b, os.MkdirAll(dir+"/minio", 0o700))
		binary, err := cluster.Binary()
		check(b, err)
		check(b, exec.Command(binary, "cert", "ca", "--out", dir+"/ca").Run())
		for _, id := range []string{"n1", "n2", "n3"} {
			check(b, exec.Command(binary, "cert", "node", "--ca", dir+"/ca", "--id", id, "--host", "127.0.0.1", "--out", dir+"/tls-"+id).Run())
		}
	}
	ca, err := os.ReadFile(dir + "/ca/ca.crt")
	check(b, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	host := &tlsHost{tls.Dialer{Config: &tls.Config{RootCAs: roots}}}
	m := minioserver.StartIn(b, filepath.Join(dir, "minio"), newBuckets...)
	s := &site{b: b, Cluster: cluster.Start(b, cluster.Options{
		Dir: dir, Hosts: []cluster.Host{host, host, host}, Warehouse: bucketURL + "warehouse",
		S3:   &cluster.S3{Endpoint: m.Endpoint, Region: m.Region, AccessKey: m.AccessKey, SecretKey: m.SecretKey},
		Args: append(args, "--s3-sts-role", "arn:aws:iam::0:role/clients", "--trino-access-control"),
		ArgsOf: func(id string) []string {
			cert, key := dir+"/tls-"+id+"/node.crt", dir+"/tls-"+id+"/node.key"
			return []string{"--tls-cert", cert, "--tls-key", key, "--cluster-cert", cert, "--cluster-key", key, "--cluster-ca", dir + "/ca/ca.crt"}
		},
	})}
	s.admin = s.Client()
	s.store, err = minio.New(m.Address(), &minio.Options{Creds: credentials.NewStaticV4(m.AccessKey, m.SecretKey, ""), Region: m.Region})
	check(b, err)
	return s
}

func (s *site) stop() {
	s.each(len(s.Nodes), func(i int) error { return s.Nodes[i].Term(await.Timeout) })
}

// each calls f concurrently for 0 to n-1.
func (s *site) each(n int, f func(i int) error) {
	s.b.Helper()
	group, ctx := errgroup.WithContext(s.b.Context())
	group.SetLimit(64)
	for i := 0; i < n && ctx.Err() == nil; i++ {
		group.Go(func() error { return f(i) })
	}
	check(s.b, group.Wait())
}

// send sends requests one after the other as the admin. If the cluster is overloaded or returns a server error, send waits and retries.
func (s *site) send(requests ...client.Request) error {
	for _, r := range requests {
		if r.Key == "" {
			r.Key = uuid.NewString()
		}
		res, err := s.admin.Do(s.b.Context(), r)
		for began := time.Now(); err == nil && res.Status >= http.StatusTooManyRequests && time.Since(began) < await.Timeout; {
			time.Sleep(time.Second)
			res, err = s.admin.Do(s.b.Context(), r)
		}
		if err != nil {
			return err
		}
		if res.Status >= http.StatusMultipleChoices {
			return fmt.Errorf("%s %s: %s", r.Method, r.Path, res)
		}
	}
	return nil
}

func (s *site) get(path string, into any) {
	check(s.b, must.Do(s.b, s.admin, http.StatusOK, client.Get(path)).Decode(into))
}

func (s *site) put(location string, body []byte) error {
	_, err := s.store.PutObject(s.b.Context(), bucket, location[len(bucketURL):], bytes.NewReader(body), int64(len(body)), minio.PutObjectOptions{DisableContentSha256: true})
	return err
}

func post(path string, body any) client.Request {
	return client.Request{Method: http.MethodPost, Path: path, Body: body}
}

func patch(path string, body any) client.Request {
	return client.Request{Method: http.MethodPatch, Path: path, Body: body}
}
