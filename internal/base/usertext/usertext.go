// Package usertext reads files, bodies and paths that people typed or pasted.
package usertext

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
)

// Decode normalizes the text in raw, and may modify raw. It removes the byte-order mark that Windows editors write, and converts old
// Mac line endings ("\r") to "\n". It refuses UTF-16 text, which PowerShell writes. It also refuses binary certificates and keys.
func Decode(raw []byte) ([]byte, error) {
	if err := refuseDER(raw); err != nil {
		return nil, err
	}
	text := bytes.TrimLeft(raw, "\ufeff")
	if len(text) >= 2 && (text[0] == 0 || text[1] == 0 || text[0] == 0xfe && text[1] == 0xff || text[0] == 0xff && text[1] == 0xfe) {
		return nil, errors.New("the text is UTF-16: save it as UTF-8")
	}
	for i := bytes.IndexByte(text, '\r'); i >= 0 && i < len(text); i++ {
		if text[i] == '\r' && !bytes.HasPrefix(text[i+1:], []byte("\n")) {
			text[i] = '\n'
		}
	}
	return text, nil
}

// ReadFile returns the text of a file, as Decode does. The path may be a file:// URL.
func ReadFile(path string) ([]byte, error) {
	path = Path(path)
	text, err := os.ReadFile(path)
	if err == nil {
		if text, err = Decode(text); err != nil {
			err = &fs.PathError{Op: "read", Path: path, Err: err}
		}
	}
	return text, err
}

// Excerpt shortens a text so that a message can quote it.
func Excerpt(text string) string {
	const most = 256
	if len(text) > most {
		return text[:most] + "…"
	}
	return text
}
