package secret

import (
	"bytes"
	"testing"
)

// FuzzLocal checks that encrypted data reads back, and that it is refused after truncation or a flipped bit.
func FuzzLocal(f *testing.F) {
	f.Add([]byte(`{"values":{}}`), uint(20))
	f.Add([]byte{}, uint(0))
	key, _ := NewKey()
	f.Setenv("FUZZ_SECRET_KEY", key)
	const keyURL = "env://FUZZ_SECRET_KEY"
	f.Fuzz(func(t *testing.T, plain []byte, position uint) {
		sealed, err := SealLocal(keyURL, plain)
		if err != nil {
			t.Fatal(err)
		}
		got, err := OpenLocal(keyURL, sealed)
		if err != nil || !bytes.Equal(got, plain) {
			t.Fatalf("got %q, %v", got, err)
		}
		position %= uint(len(sealed))
		sealed[position] ^= 1
		for _, damaged := range [][]byte{sealed, sealed[:position], plain} {
			if _, err := OpenLocal(keyURL, damaged); err == nil {
				t.Errorf("accepted %x", damaged)
			}
		}
	})
}
