package warehouses_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestClientEndpointOfTheFirstWarehouse(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t, "warehouse-client-endpoint", "http://{host}:9000")
	for _, path := range []string{"/v1/config", "/management/v1/warehouses/default/connection"} {
		_, body := clitest.Request(t, clitest.AdminKey, http.MethodGet, n.URL+path, "")
		if !strings.Contains(body, `"s3.endpoint":"http://127.0.0.1:9000/"`) {
			t.Errorf("%s returns %s", path, body)
		}
	}
}
