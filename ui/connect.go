package ui

import (
	"net/http"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/trino/setup"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

const (
	connectPath = "/ui/connect"
	tokenPath   = connectPath + "/token"
	caPath      = connectPath + "/ca.crt"
)

// engineCA is the path at which the examples expect a private CA.
const engineCA = "/etc/floeberg-ca.crt"

// example holds the steps that connect an engine. If the engine can't work with the warehouse, example.problem holds the reason instead.
type example struct {
	engines.Engine
	steps   []connectStep
	problem error
}

func (c *console) connect(r *request) (templ.Component, error) {
	if err := r.findWarehouse(); err != nil {
		return nil, err
	}
	// The examples use the address at which this browser reached the catalog, because that address is known to work from the user's machine.
	address := *addressOf(r.Context())
	target, err := engines.Load(r.Context(), r.api, address.String())
	if err != nil {
		return nil, err
	}
	// A node can't know which CAs an engine trusts, so the user chooses whether the examples configure a private CA.
	if address.Scheme == "https" && r.FormValue("authority") != "public" {
		target.CA = engineCA
	}
	target.LoginToken = c.Provider != nil && r.fromProvider()
	var examples []example
	namespace := r.namespaceForFirstWrite(place{warehouse: target.Warehouse})
	for _, e := range engines.All() {
		steps, problem := connectSteps(e, target, namespace)
		examples = append(examples, example{e, steps, problem})
	}
	address.Scheme = "https" // Trino authenticates with a client certificate, which needs HTTPS.
	shared := setup.Steps(address.String(), setup.Mapping{Warehouses: map[string]string{"floeberg": target.Warehouse}})
	store, _ := engines.TrinoStore(target) // the example for Trino shows the same error
	for i := range shared {
		if strings.HasPrefix(shared[i].File, "etc/catalog/") {
			shared[i].Text += store
		}
	}
	return connectPage(r, target, examples, shared), nil
}

// loginCommand returns the "floeberg login" command line for the target.
func loginCommand(target engines.Target) string {
	command := "floeberg login " + usertext.ShellWord(target.Address)
	if target.CA != "" {
		command += " --ca ca.crt"
	}
	return command
}

func (c *console) createToken(r *request) (templ.Component, error) {
	token, err := client.Call(r.Context(), r.api, management.OpCreateLoginToken)
	if statusOf(err) == http.StatusForbidden {
		return needsProviderPage(r, "Create a token", connectPath), nil
	}
	if isRepeatedSecret(err) {
		return warningsPage(r, "The token was already created, and is shown only once. If you have not copied it, create another.", nil, connectPath), nil
	}
	return tokenPage(r, token), err
}

func (c *console) ca() []byte {
	if c.CA == nil {
		return nil
	}
	return c.CA()
}

// downloadCA needs no sign-in, because a CA's certificate is public.
func (c *console) downloadCA(w http.ResponseWriter, r *http.Request) {
	ca := c.ca()
	if ca == nil {
		c.noPage(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/x-pem-file")
	w.Header().Set("Content-Disposition", `attachment; filename="ca.crt"`)
	_, _ = w.Write(ca) // the browser may be gone
}
