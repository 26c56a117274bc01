package command_test

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/floeberg/floeberg/fsm/command"
)

var update = flag.Bool("update", false, "write missing golden files; existing ones are never changed")

// TestGoldenEntries decodes entries as they are stored in existing logs. The name of a golden file's directory is the command version that
// introduced the file's content. Never change or remove a file. Add a new file for each new kind or field.
func TestGoldenEntries(t *testing.T) {
	t.Parallel()
	if *update {
		writeMissing(t)
	}
	files, err := filepath.Glob("testdata/v*/*.hex")
	if err != nil || len(files) == 0 {
		t.Fatalf("no golden files: %v", err)
	}
	used := map[string]bool{}
	for _, file := range files {
		text := readFile(t, file)
		data, err := hex.DecodeString(strings.Join(strings.Fields(text), ""))
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		want := &command.Entry{}
		if err := prototext.Unmarshal([]byte(readFile(t, strings.TrimSuffix(file, ".hex")+".txtpb")), want); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		got, err := command.Decode(data, command.NewestVersion)
		if err != nil || !proto.Equal(want, got) {
			t.Errorf("%s: %v, %v", file, got, err)
			continue
		}
		again, err := command.Encode(got, versionOf(t, file))
		if err != nil || !bytes.Equal(data, again) {
			t.Errorf("%s: encoded as %x, %v", file, again, err)
		}
		addFields(used, got.ProtoReflect())
	}
	for _, field := range fields() {
		if !used[field] {
			t.Errorf("no golden entry has the field %s: add one to writeMissing and run this test with -update", field)
		}
	}
}

// TestFieldVersions fails if there is a field that no command version has introduced. Nodes that run an older binary
// would halt at its first use.
func TestFieldVersions(t *testing.T) {
	t.Parallel()
	unknown := fields()
	for version := command.FirstVersion; version <= command.NewestVersion; version++ {
		path := fmt.Sprintf("testdata/v%d/fields.txt", version)
		if _, err := os.Stat(path); os.IsNotExist(err) && *update {
			writeFile(t, path, strings.Join(unknown, "\n")+"\n")
		}
		for _, field := range strings.Fields(readFile(t, path)) {
			if !slices.Contains(unknown, field) {
				t.Errorf("the field %s of version %d was removed", field, version)
			}
			unknown = slices.DeleteFunc(unknown, func(f string) bool { return f == field })
		}
	}
	if len(unknown) > 0 {
		t.Errorf("new fields %s: increase NewestVersion and run this test with -update", unknown)
	}
}

// fields returns the fields of all messages of the package, with their numbers.
func fields() (all []string) {
	messages := command.File_fsm_command_command_proto.Messages()
	for i := range messages.Len() {
		for j := range messages.Get(i).Fields().Len() {
			all = append(all, fieldName(messages.Get(i).Fields().Get(j)))
		}
	}
	return all
}

func fieldName(f protoreflect.FieldDescriptor) string {
	return fmt.Sprintf("%s.%s=%d", f.Parent().Name(), f.Name(), f.Number())
}

// addFields adds the fields that are set in a message, at any depth.
func addFields(used map[string]bool, m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		used[fieldName(f)] = true
		switch {
		case f.Message() == nil:
		case f.IsList():
			for i := range v.List().Len() {
				addFields(used, v.List().Get(i).Message())
			}
		default:
			addFields(used, v.Message())
		}
		return true
	})
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// versionOf returns the command version of a golden file.
func versionOf(t *testing.T, path string) uint32 {
	t.Helper()
	version, err := strconv.ParseUint(strings.TrimPrefix(filepath.Base(filepath.Dir(path)), "v"), 10, 32)
	if err != nil {
		t.Fatal(err)
	}
	return uint32(version)
}

func writeMissing(t *testing.T) {
	whole := full()
	entries := map[string]*command.Entry{
		"v1/empty":       {},
		"v1/open_term":   {Commands: whole.GetCommands()[:1]},
		"v1/transaction": {Commands: whole.GetCommands()[1:2]},
		"v1/list":        whole,
		"v1/restore": {Commands: []*command.Command{{TimeMs: 1_700_000_000_003, Kind: &command.Command_Transaction{Transaction: &command.Transaction{
			Id: []byte("0123456789abcdef"), DeadlineMs: 1_700_000_030_000,
			Writes:  []*command.Write{command.PutValue([]byte("\x11a"), []byte("value"))},
			Restore: command.RestoreFrom([]byte("\x21"), []byte("\x22")),
		}}}}},
		"v1/raise": raise(command.FirstVersion),
		"v4/forget": {Commands: []*command.Command{{TimeMs: 1_700_000_000_004, Kind: &command.Command_Transaction{Transaction: &command.Transaction{
			Id: []byte("0123456789abcdef"), DeadlineMs: 1_700_000_030_000, ForgetThrough: 7,
		}}}}},
		"v5/skip": {Commands: []*command.Command{{TimeMs: 1_700_000_000_006, Kind: &command.Command_Transaction{Transaction: &command.Transaction{
			Id: []byte("0123456789abcdef"), DeadlineMs: 1_700_000_030_000, SkipRevisions: true,
		}}}}},
		"v5/shorten": {Commands: []*command.Command{{TimeMs: 1_700_000_000_005, Kind: &command.Command_Transaction{Transaction: &command.Transaction{
			Id: []byte("0123456789abcdef"), DeadlineMs: 1_700_000_030_000, Shorten: &command.Shorten{Warehouse: "sales", Revisions: []uint64{7, 9}},
		}}}}},
		"v5/set_time": {OffsetMs: -7_200_000, Commands: []*command.Command{{TimeMs: 1_700_000_000_006, Kind: &command.Command_Transaction{Transaction: &command.Transaction{
			Id: []byte("0123456789abcdef"), DeadlineMs: 1_700_000_030_000, SetTime: &command.SetTime{OffsetMs: -7_200_000, AfterStart: true},
		}}}}},
	}
	for name, entry := range entries {
		path := filepath.Join("testdata", name)
		if _, err := os.Stat(path + ".hex"); err == nil {
			continue
		}
		data, err := command.Encode(entry, versionOf(t, path))
		if err != nil {
			t.Fatal(err)
		}
		text, err := prototext.MarshalOptions{Multiline: true}.Marshal(entry)
		if err != nil {
			t.Fatal(err)
		}
		var lines strings.Builder
		for rest := hex.EncodeToString(data); rest != ""; {
			n := min(len(rest), 64)
			lines.WriteString(rest[:n] + "\n")
			rest = rest[n:]
		}
		writeFile(t, path+".hex", lines.String())
		writeFile(t, path+".txtpb", string(text))
	}
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}
