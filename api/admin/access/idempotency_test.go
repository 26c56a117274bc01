package access_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestCallerLearnsTheOutcomeOfItsOwnChanges(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	s.GiveKey("outsider")
	made, refused := uuid.NewString(), uuid.NewString()
	create := apitest.Ask{Method: http.MethodPost, Path: "/v1/default/namespaces", Body: `{"namespace":["a"]}`, As: "writer"}
	create.Header = http.Header{"Idempotency-Key": {made}}
	create.Want(t, h, http.StatusOK)
	create.Header = http.Header{"Idempotency-Key": {refused}}
	create.Want(t, h, http.StatusConflict)
	other := admintest.Node(s, "n2")
	for _, c := range []struct {
		as, key string
		want    bool
	}{
		{"writer", made, true}, {"writer", strings.ToUpper(made), true}, {"writer", refused, false}, {"writer", uuid.NewString(), false},
		{"admin", made, false}, {"outsider", made, false},
	} {
		w := apitest.Ask{Method: http.MethodGet, Path: "/management/v1/idempotency-keys/" + c.key, As: c.as}.Want(t, other, http.StatusOK)
		if got := apitest.Decode[management.IdempotencyKey](t, w).Applied; got != c.want {
			t.Errorf("%s gets %t for %s", c.as, got, c.key)
		}
	}
}
