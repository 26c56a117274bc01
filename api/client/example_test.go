package client_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func Example() {
	node := exampleNode()
	defer node.Close()

	c, err := client.New(client.Options{Addresses: []string{node.URL}, Key: "an admin's API key"})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	ctx := context.Background()
	key, err := client.Send(ctx, c, management.OpCreateKey, management.CreateKey{Name: "etl"})
	if err != nil {
		log.Fatal(err)
	}
	// Only this response has the secret, in key.Key.
	grant, err := client.Send(ctx, c, management.OpGrant.In("lake"), management.ChangeGrant{Level: "write", Holder: "key:" + key.ID, Path: []string{"sales"}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(grant.Holder, "may", grant.Level, grant.On.Path)
	// Output: key:etl may write [sales]
}

func ExampleCall() {
	node := exampleNode()
	defer node.Close()
	c, _ := client.New(client.Options{Addresses: []string{node.URL}})
	defer c.Close()

	op := management.OpVerifyTable.In("lake").Of([]string{"sales", "orders"}).With(url.Values{"files": {"true"}})
	switch result, err := client.Call(context.Background(), c, op); {
	case client.IsNotFound(err):
		fmt.Println("no such table")
	case err != nil:
		log.Fatal(err)
	default:
		fmt.Println("matches:", result.Matches)
	}
	// Output: matches: true
}

func ExampleList() {
	node := exampleNode()
	defer node.Close()
	c, _ := client.New(client.Options{Addresses: []string{node.URL}})
	defer c.Close()

	for page, err := range client.List(context.Background(), c, management.OpListWarehouses) {
		if err != nil {
			log.Fatal(err)
		}
		for _, warehouse := range page.Warehouses {
			fmt.Println(warehouse.Name)
		}
	}
	// Output:
	// default
	// lake
}

// exampleNode stands in for a node, such as that of "floeberg dev".
func exampleNode() *httptest.Server {
	responses := map[string]string{
		"keys":                       `{"id":"key-0123456789abcdef","name":"etl","key":"fb_secret"}`,
		"warehouses/lake/grants":     `{"level":"write","holder":{"kind":"key","key_name":"etl"},"on":{"path":["sales"]}}`,
		"warehouses?page_token=":     `{"warehouses":[{"name":"default"}],"next_page_token":"next"}`,
		"warehouses?page_token=next": `{"warehouses":[{"name":"lake"}]}`,

		"warehouses/lake/namespaces/sales/tables/orders/verify?files=true": `{"matches":true}`,
	}
	return httptest.NewServer(http.StripPrefix("/management/v1/", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, responses[r.URL.String()])
	})))
}
