package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/prometheus/procfs"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

const (
	// storeDelay is added to each request to the store.
	storeDelay = 20 * time.Millisecond

	storeBucket, storeRegion, storeKey, storeSecret = "lake", "us-east-1", "floeberg-test", "floeberg-test-secret"
)

// distantStore is a MinIO behind a proxy that delays each request.
type distantStore struct {
	endpoint string // the proxy's endpoint
	// The client "near" reaches the store directly. The client "far" reaches the store through the proxy.
	near, far *minio.Client
	// metadataFiles counts the metadata files that were sent through the proxy.
	metadataFiles atomic.Int64
	pid           int
	stop          func()
}

func newWarehouse() string { return "s3://" + storeBucket + "/" + strings.ToLower(rand.Text()) }

func startStore(ctx context.Context, binary string) (_ *distantStore, err error) {
	number, err := port.Take()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "minio-")
	if err != nil {
		return nil, err
	}
	address := fmt.Sprintf("127.0.0.1:%d", number)
	cmd := exec.Command(binary, "server", "--quiet", "--address", address, dir)
	cmd.Env = append(os.Environ(), "MINIO_ROOT_USER="+storeKey, "MINIO_ROOT_PASSWORD="+storeSecret,
		"MINIO_BROWSER=off", "MINIO_UPDATE=off", "MINIO_CI_CD=on", "HOME="+dir)
	if err := process.Start(cmd); err != nil {
		return nil, err
	}
	s := &distantStore{pid: cmd.Process.Pid}
	proxy := httptest.NewServer(s.delayed(address))
	s.endpoint, s.stop = proxy.URL, func() {
		proxy.Close()
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // the error only reports the kill
		_ = os.RemoveAll(dir)
	}
	defer func() {
		if err != nil {
			s.stop()
		}
	}()
	opts := &minio.Options{Creds: credentials.NewStaticV4(storeKey, storeSecret, ""), Region: storeRegion}
	if s.near, err = minio.New(address, opts); err != nil {
		return nil, err
	}
	if s.far, err = minio.New(proxy.Listener.Addr().String(), opts); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return s, await.Check(ctx, "a bucket", func(ctx context.Context) error {
		return s.near.MakeBucket(ctx, storeBucket, minio.MakeBucketOptions{})
	})
}

// delayed forwards requests to an address after a delay. It keeps their Host header, which is part of the signature.
func (s *distantStore) delayed(address string) http.Handler {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy.Transport = &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 256}
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, ".metadata.json") {
			s.metadataFiles.Add(1)
		}
		time.Sleep(storeDelay)
		proxy.ServeHTTP(w, r)
	})
}

// processorSeconds returns the CPU time that MinIO has used.
func (s *distantStore) processorSeconds() (float64, error) {
	process, err := procfs.NewProc(s.pid)
	if err != nil {
		return 0, err
	}
	stat, err := process.Stat()
	return stat.CPUTime(), err
}

func keyOf(location string) string { return strings.TrimPrefix(location, "s3://"+storeBucket+"/") }

func put(ctx context.Context, store *minio.Client, location string, body []byte) error {
	_, err := store.PutObject(ctx, storeBucket, keyOf(location), bytes.NewReader(body), int64(len(body)), minio.PutObjectOptions{DisableContentSha256: true})
	return err
}

func get(ctx context.Context, store *minio.Client, location string) ([]byte, error) {
	object, err := store.GetObject(ctx, storeBucket, keyOf(location), minio.GetObjectOptions{})
	if err != nil {
		return nil, err
	}
	defer object.Close()
	return io.ReadAll(object)
}
