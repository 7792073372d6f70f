package buildinfo

import (
	"bytes"
	"strings"
	"testing"
)

const sampleModule = wasmHeader + "\x01\x04\x01axy" + "\x00\x03\x01bz" + "\x00\x06\x01adata"

func TestCustomSection(t *testing.T) {
	for name, want := range map[string]string{"a": "data", "b": "z", "c": ""} {
		if got := CustomSection(strings.NewReader(sampleModule), name); string(got) != want {
			t.Errorf("section %s is %q, want %q", name, got, want)
		}
	}
	if got := CustomSection(strings.NewReader("no wasm!"+sampleModule[len(wasmHeader):]), "a"); got != nil {
		t.Errorf("a file that is no module has the section %q", got)
	}
}

func FuzzCustomSection(f *testing.F) {
	for end := range len(sampleModule) {
		f.Add([]byte(sampleModule[:end+1]))
	}
	f.Add([]byte(wasmHeader + "\x00\xff\xff\xff\xff\x7f\x01a"))
	f.Fuzz(func(t *testing.T, module []byte) {
		if got := CustomSection(bytes.NewReader(module), "a"); !bytes.Contains(module, got) {
			t.Errorf("the module does not contain %q", got)
		}
	})
}
