//go:build integration

package protocol_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// This file tests bugs that other catalogs had with names.

// TestNamesInPaths uses each encoding of names that released clients send.
func TestNamesInPaths(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	for _, test := range []struct {
		name  string
		paths []string
	}{
		{"a b", []string{"a+b", "a%20b"}},
		{"a+b", []string{"a%2Bb"}},
		{"a/b", []string{"a%2Fb", "a%2fb"}},
		{"a%2Fb", []string{"a%252Fb"}},
		{"100%", []string{"100%25"}},
		{"a.b", []string{"a.b", "a%2Eb"}},
		{"ünïcode", []string{"%C3%BCn%C3%AFcode"}},
		{"日本", []string{"%E6%97%A5%E6%9C%AC"}},
		{"it's", []string{"it's", "it%27s"}},
		{"col=1", []string{"col=1", "col%3D1"}},
		{"_under__score_", []string{"_under__score_"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			ns := client.NewName("enc") + test.name
			must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, ns))
			created := must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, test.name))
			if !strings.HasPrefix(must.TableOf(t, created).MetadataLocation, must.TableOf(t, created).Metadata.Location) {
				t.Errorf("the metadata file is outside the location: %s", created)
			}
			prefix := strings.TrimSuffix(ns, test.name)
			for _, path := range test.paths {
				must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+"/"+prefix+path))
				must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+"/"+prefix+path+"/tables/"+path))
			}
			var list struct {
				Identifiers []struct {
					Namespace []string
					Name      string
				}
			}
			if err := must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath(ns)+"/tables")).Decode(&list); err != nil {
				t.Fatal(err)
			}
			if len(list.Identifiers) != 1 || list.Identifiers[0].Name != test.name || list.Identifiers[0].Namespace[0] != ns {
				t.Errorf("listed as %+v", list.Identifiers)
			}
		})
	}
}

// TestNamesThatAreKeptApart checks that similar names, such as "a b" and "a+b", denote different tables or namespaces. Other catalogs have
// mixed up such names.
func TestNamesThatAreKeptApart(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	locations := map[string]string{}
	for _, name := range []string{"a/b", "a%2Fb", "a b", "a+b", "a%20b", "T", "t", "a.b", "ab", "é", "e\u0301"} {
		location := must.TableOf(t, must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, name))).Metadata.Location
		if other, taken := locations[location]; taken {
			t.Errorf("%q and %q share %s", name, other, location)
		}
		locations[location] = name
	}
	// Use "a.b" both as a namespace of one level and as a namespace of two levels.
	dotted := client.NewName("d")
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, dotted))
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, dotted, "b"))
	must.Do(t, c, http.StatusNotFound, client.Get(c.NamespacePath(dotted+".b")))
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, dotted+".b"))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, dotted+".b", "one"))
	must.Do(t, c, http.StatusNotFound, client.Get(c.NamespacePath(dotted, "b")+"/tables/one"))
}

// TestNamesThatAreRefused uses names that are not safe to store or display.
func TestNamesThatAreRefused(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	for _, name := range []string{"", ".", "..", "a\x00b", "a\x1fb", "a\nb", "a\x7fb", strings.Repeat("x", 5000)} {
		if res := must.Do(t, c, http.StatusBadRequest, client.CreateTableRequest(c, ns, name)); res.Error().Code != http.StatusBadRequest {
			t.Errorf("table %.20q: no Iceberg error body: %s", name, res)
		}
		if res := must.Do(t, c, http.StatusBadRequest, client.NamespaceRequest(c, nil, ns, name)); res.Error().Code != http.StatusBadRequest {
			t.Errorf("namespace %.20q: no Iceberg error body: %s", name, res)
		}
	}
}

// TestNestedNamespaces creates, lists and loads nested namespaces with 0x1F and with the
// advertised separator.
func TestNestedNamespaces(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	top := must.Namespace(t, c)
	must.Refuse(t, c, http.StatusNotFound, "NoSuchNamespaceException", client.NamespaceRequest(c, nil, top, "absent", "child"))
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, top, "b"))
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, top, "b", "c"))
	must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+"/"+top+"%1Fb%1Fc"))
	must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+"/"+top+"%1fb%1fc"))

	var config struct{ Overrides, Defaults map[string]string }
	if err := must.Do(t, c, http.StatusOK, client.Get("/v1/config")).Decode(&config); err != nil {
		t.Fatal(err)
	}
	separator := config.Overrides["namespace-separator"]
	if separator == "" {
		separator = config.Defaults["namespace-separator"]
	}
	if separator != "" {
		must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+"/"+top+separator+"b"+separator+"c"))
		must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+"?parent="+top+separator+"b"))
	}

	list := func(query string) [][]string {
		var body struct{ Namespaces [][]string }
		if err := must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath()+query)).Decode(&body); err != nil {
			t.Fatal(err)
		}
		return body.Namespaces
	}
	if got := list("?parent=" + top); len(got) != 1 || strings.Join(got[0], "/") != top+"/b" {
		t.Errorf("children of %s: %v", top, got)
	}
	if got := list("?parent=" + top + "%1Fb"); len(got) != 1 || strings.Join(got[0], "/") != top+"/b/c" {
		t.Errorf("children of %s.b: %v", top, got)
	}
	for _, levels := range append(list(""), list("?parent=")...) {
		if len(levels) != 1 {
			t.Errorf("among the top level: %v", levels)
		}
	}
	must.Refuse(t, c, http.StatusConflict, "NamespaceNotEmptyException", client.Request{Method: http.MethodDelete, Path: c.NamespacePath(top)})
	for _, levels := range [][]string{{top, "b", "c"}, {top, "b"}, {top}} {
		must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.NamespacePath(levels...)})
	}
}
