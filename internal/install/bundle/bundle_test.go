package bundle_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/bundle"
)

func TestOf(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root := t.TempDir()
	dir := root + bundle.Dir
	_, err := certs.MakeCA(certs.CAOptions{Dir: dir, Now: time.Now()})
	check(err)
	ca, err := certs.OpenCA(dir, time.Now())
	check(err)
	own, err := ca.Issue(certs.NodeOptions{Dir: dir + "/node", ID: "n1", Hosts: []string{"127.0.0.1"}, Now: time.Now()})
	check(err)
	key := strings.Repeat("A", 43) + "="
	for _, file := range []string{dir + "/secret.key", dir + "/old.key", dir + "/admin.env", root + "/gcs.json"} {
		check(os.WriteFile(file, []byte(key), 0o600))
	}
	cfg, err := config.Load(config.Sources{Flags: map[string]string{
		"node-id": "n1", "data-dir": root, "bootstrap-key": "fb_test_0123456789abcdef", "log-level": "info", "warehouse": "s3://lake/w",
		"cluster-ca": dir + "/ca.crt", "cluster-cert": own.Certificate, "cluster-key": own.Key, "gcs-credentials-file": root + "/gcs.json",
		"secret-key": dir + "/secret.key", "secret-key-previous": "file://" + dir + "/old.key",
	}, Environ: []string{"FLOEBERG_GOSSIP_KEY=" + key}})
	check(err)
	cfg.SecretKeysPrevious = append(cfg.SecretKeysPrevious, "env://OLD_KEY")
	b, err := bundle.Of(cfg)
	check(err)
	b.WarnAboutVariables([]string{"HOME=/root", "AWS_SECRET_ACCESS_KEY=hunter2"})
	encoded, err := b.Encode()
	check(err)
	b, err = bundle.Decode(append([]byte("\ufeff"), encoded...))
	check(err)
	if diff := cmp.Diff(map[string]string{
		"warehouse": "s3://lake/w", "cluster-ca": "/etc/floeberg/ca.crt", "gcs-credentials-file": root + "/gcs.json", "gossip-key": key,
		"secret-key": "file:///etc/floeberg/secret.key", "secret-key-previous": "file:///etc/floeberg/old.key,env://OLD_KEY",
	}, b.Settings); diff != "" {
		t.Error(diff)
	}
	if len(b.Files) != 3 || string(b.Files["/etc/floeberg/old.key"]) != key {
		t.Errorf("files: %q", b.Files)
	}
	for _, want := range []string{"gcs.json", "OLD_KEY", "s3-access-key-id", "set AWS_SECRET_ACCESS_KEY for"} {
		if !strings.Contains(fmt.Sprint(b.Warnings), want) {
			t.Errorf("no warning about %s: %q", want, b.Warnings)
		}
	}
	check(os.Remove(dir + "/old.key"))
	if _, err := bundle.Of(cfg); !strings.Contains(fmt.Sprint(err), "old.key") {
		t.Errorf("with a missing file: %v", err)
	}
}

func TestDecodeRefuses(t *testing.T) {
	t.Parallel()
	const start = `{"format":1,"settings":{"auth":"on"`
	cases := map[string]string{
		"": "incomplete", "null": "incomplete", start: "incomplete",
		start + `},"format":2}`:               "unknown format",
		start + `,"new":"x"}}`:                "unknown setting",
		start + `,"data-dir":"/"}}`:           "one machine",
		start + `,"gossip-key":"a\nb"}}`:      "line break",
		start + `},"members":[{"ip":"a b"}]}`: "IP address",
	}
	for _, file := range []string{"ca.crt", "/etc/x", "/etc/floeberg/", "/etc/floeberg2/x", "/etc/floeberg/../x", "/etc/floeberg/node/x", "/etc/floeberg//environment", "/etc/floeberg/admin.env"} {
		cases[start+`},"files":{"`+file+`":""}}`] = "refusing to write"
	}
	for text, want := range cases {
		if _, err := bundle.Decode([]byte(text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
