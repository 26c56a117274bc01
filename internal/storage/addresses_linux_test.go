package storage_test

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// serveTwoAddresses responds to one DNS query with 127.0.0.2 and 127.0.0.3.
func serveTwoAddresses(conn net.Conn) {
	defer conn.Close()
	query := make([]byte, 1024)
	n, err := conn.Read(query)
	var m dnsmessage.Message
	if err != nil || m.Unpack(query[2:n]) != nil {
		return
	}
	m.Response, m.Authoritative = true, true
	if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
		for _, last := range []byte{2, 3} {
			header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, last}}})
		}
	}
	response, _ := m.Pack()
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(response))), response...))
}

// Each address fails in turn, while the store has more idle connections than a call has attempts.
func TestStoreUsesAnotherAddress(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]http.HandlerFunc{
		"hang":  func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
		"reset": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"hang in the body": func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			failEachAddress(t, fail)
		})
	}
}

func failEachAddress(t *testing.T, fail http.HandlerFunc) {
	const connections = 12
	var failing atomic.Value
	var arrived atomic.Int32
	allArrived := make(chan struct{})
	addresses := []string{"127.0.0.2", "127.0.0.3"}
	_, number, _ := net.SplitHostPort(port.Address(t))
	for _, ip := range addresses {
		listener, err := net.Listen("tcp", net.JoinHostPort(ip, number))
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if arrived.Add(1) == connections {
				close(allArrived)
			}
			<-allArrived
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			w.Header().Set("Content-Length", "1")
			if failing.Load() == ip {
				fail(w, r)
				return
			}
			_, _ = io.WriteString(w, "x")
		})}
		go func() { _ = server.Serve(listener) }()
		t.Cleanup(func() { _ = server.Close() })
	}
	store, err := provider.Open("s3://lake/wh", storage.Config{
		S3:       storage.S3Config{Endpoint: "http://store.test:" + number, AccessKeyID: "id", SecretAccessKey: "secret"},
		Timeouts: storage.Timeouts{Attempt: time.Second, Attempts: connections / 2},
		Resolver: &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go serveTwoAddresses(server)
			return client, nil
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	get := func() {
		if _, err := store.Get(t.Context(), "s3://lake/wh/a", 1); err != nil {
			t.Errorf("while %v fails: %v", failing.Load(), err)
		}
	}
	var all sync.WaitGroup
	for range connections {
		all.Go(get)
	}
	all.Wait()
	for _, ip := range addresses {
		failing.Store(ip)
		get()
	}
}
