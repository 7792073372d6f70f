package recorded

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/unicode"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

const oneWrite = "{:type :invoke, :f :write, :value 3, :process 0}\n{:type :ok, :f :write, :value 3, :process 0}\n"

func packed(t *testing.T, text string, by func(io.Writer) io.WriteCloser) string {
	var b bytes.Buffer
	w := by(&b)
	if _, err := io.WriteString(w, text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func byGzip(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) }

func byZstd(w io.Writer) io.WriteCloser {
	z, err := zstd.NewWriter(w)
	if err != nil {
		panic(err)
	}
	return z
}

// A history is found in the folders in which Jepsen and our runs keep one, packed or not,
// and in the standard input, however its text is encoded.
func TestOpen(t *testing.T) {
	utf16, err := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(oneWrite)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, text, open, found string }{
		{"history.edn", oneWrite, "history.edn", "history.edn"},
		{"history.edn", oneWrite, ".", "history.edn"},
		{"db/20260610/history.edn.gz", packed(t, oneWrite, byGzip), "db/20260610", "db/20260610/history.edn.gz"},
		{"store/20260610/history.txt.zst", packed(t, "0\t:invoke\t:write\t3\n", byZstd), ".", "store/latest/history.txt.zst"},
		{"store/20260610/jepsen.log", "\ufeffINFO jepsen.util: 0\t:invoke\t:write\t3\r\n", "store", "store/latest/jepsen.log"},
		{"a.edn", utf16, "a.edn", "a.edn"},
		{"twice", packed(t, packed(t, oneWrite, byZstd), byGzip), "twice", "twice"},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, c.name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(c.name, "store") {
			if err := os.Symlink("20260610", filepath.Join(dir, "store", "latest")); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.WriteFile(file, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		f, err := Open(filepath.Join(dir, c.open), nil, "", history.Registers)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		} else if rel, _ := filepath.Rel(dir, f.Path); rel != c.found || len(f.History.Ops) != 1 {
			t.Errorf("%s: %d operations in %s, want 1 in %s", c.name, len(f.History.Ops), rel, c.found)
		}
		if f, err = Open(Stdin, strings.NewReader(c.text), "", history.Registers); err != nil || len(f.History.Ops) != 1 {
			t.Errorf("%s as standard input: %v", c.name, err)
		}
	}
	if _, err := Open(t.TempDir(), nil, "", history.Registers); err == nil || !strings.Contains(err.Error(), "without a history") {
		t.Errorf("an empty folder: %v", err)
	}
}

// endless gives the same text again and again, up to n bytes.
type endless struct {
	text string
	n    int
}

// Read implements io.Reader.
func (e *endless) Read(b []byte) (int, error) {
	if e.n <= 0 {
		return 0, io.EOF
	}
	n := copy(b, e.text)
	for n < len(b) {
		n += copy(b[n:], b[:n])
	}
	e.n -= n
	return n, nil
}

// What is no history by its size is refused early: not after all of it was read.
func TestOpenLimits(t *testing.T) {
	soak.Slow(t)
	// gzip expands about 1,000 times at most, which is the limit, and exceeds it only in some releases of Go.
	// A zstd file may have several frames, so one is compressed and then repeated.
	bomb := strings.Repeat(packed(t, oneWrite+strings.Repeat(" ", 1<<20), byZstd), 90)
	for name, c := range map[string]struct {
		in   io.Reader
		want string
	}{
		"unpacks too far":  {strings.NewReader(bomb), "which is the limit"},
		"nothing at first": {&endless{"          ", 1 << 40}, "empty"},
		"no end of blanks": {io.MultiReader(strings.NewReader(oneWrite), &endless{"          ", 1 << 40}), "longer than"},
		"one long text":    {io.MultiReader(strings.NewReader(`{:value "`), &endless{"abc", 1 << 40}), "longer than"},
		"one long event":   {io.MultiReader(strings.NewReader("{:value ["), &endless{"1 ", 1 << 40}), "more than"},
		"deep":             {strings.NewReader("{:value " + strings.Repeat("[", 1e6)), "100 levels deep"},
		"broken gzip":      {strings.NewReader(packed(t, strings.Repeat(oneWrite, 99), byGzip)[:60]), "corrupt"},
		"zip":              {strings.NewReader("PK\x03\x04abcdef"), "decompress it first"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.want == "longer than" {
				soak.Only(t) // history.TestEventSizeLimit tests this limit without parsing 64 MB
			}
			if _, err := Open(Stdin, c.in, "", history.Registers); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v, want %q", err, c.want)
			}
		})
	}
}
