package warehouse_test

import (
	"context"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestWarehouseKeepsItsOwnEncryption(t *testing.T) {
	t.Parallel()
	site := apitest.NewSite(t)
	stores, err := warehouse.NewStores(warehouse.StoresOptions{
		Latest: site.Log.State, MonotonicView: func(context.Context) (*state.View, error) { return site.Log.State() }, Secrets: apitest.Seals{},
		Config: storage.Config{S3: storage.S3Config{
			Endpoint: newFakeS3(t, "id").URL, AccessKeyID: "id", SecretAccessKey: plainSecret, Encryption: "aws:kms", KMSKeyID: "nodes",
		}},
	})
	same(t, "opening the stores", nil, err)
	defer stores.Close()
	type settings = map[string]string
	for name, c := range map[string]struct {
		defaults, overrides settings
		want                [2]string
	}{
		"unrelated": {settings{"s3.acl": "private"}, nil, [2]string{"kms", "nodes"}},
		"default":   {defaults: settings{"s3.sse.type": "kms", "s3.sse.key": "tenant"}},
		"override":  {overrides: settings{"s3.sse.type": "custom"}},
		"removed":   {overrides: settings{"s3.sse.type": ""}},
	} {
		value, err := state.Encode(&state.Warehouse{Name: name, Root: "s3://lake/" + name, Clients: &state.WarehouseClients{Defaults: c.defaults, Overrides: c.overrides}})
		same(t, "encoding", nil, err)
		_, err = site.Ledger().Apply(t.Context(), &command.Transaction{Writes: []*command.Write{command.PutValue(state.WarehouseKey(name), value)}})
		same(t, "storing", nil, err)
		store, err := stores.Of(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		same(t, name, c.want, [2]string{store.Settings["s3.sse.type"], store.Settings["s3.sse.key"]})
	}
}
