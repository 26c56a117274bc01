package health_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/floeberg/floeberg/internal/base/health"
)

// FuzzProblems checks that decoded problems have a kind, have no public message, and survive a round trip.
func FuzzProblems(f *testing.F) {
	f.Add(`[{"Kind":{"Code":"new","Severity":"critical"},"Node":"a","Message":"m","Public":"p"}]`)
	f.Add(`[null]`)
	f.Add(`[{"Kind":null}]`)
	f.Fuzz(func(t *testing.T, text string) {
		var problems, again []health.Problem
		if json.Unmarshal([]byte(text), &problems) != nil {
			return
		}
		for _, p := range problems {
			if p.Kind == nil || p.Public != "" {
				t.Fatalf("accepted %#v", p)
			}
		}
		encoded, _ := json.Marshal(problems)
		err := json.Unmarshal(encoded, &again)
		if err != nil || !reflect.DeepEqual(again, problems) {
			t.Fatalf("%s reads back as %v, %v", encoded, again, err)
		}
	})
}
