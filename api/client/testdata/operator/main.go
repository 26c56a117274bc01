// Command operator creates a key and a grant, and prints the secret. A test builds it in another module.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func main() {
	c, err := client.New(client.Options{Addresses: os.Args[1:], Key: os.Getenv("FLOEBERG_KEY")})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	ctx := context.Background()
	key, err := client.Send(ctx, c, management.OpCreateKey, management.CreateKey{Name: "etl"})
	if err != nil {
		log.Fatal(err)
	}
	if _, err := client.Send(ctx, c, management.OpGrant, management.ChangeGrant{Level: "read", Holder: "key:" + key.ID, Path: []string{"sales"}}); err != nil {
		log.Fatal(err)
	}
	fmt.Print(key.Key)
}
