package program

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Each mistake in a scenario is told with its place and what to write instead.
func TestMistakes(t *testing.T) {
	const client = "[client]\nread = \"GET /{key}\"\nwrite = \"PUT /{key} {value}\"\n"
	for _, c := range []struct{ text, says string }{
		{"[program]\n" + client, `module = "server.wasm"`},
		{"[program]\nmodule = \"a\"\npackage = \"b\"\n" + client, `module = "server.wasm"`},
		{"[program]\nmodule = \"a\"\n" + client, "ports = [8080]"},
		{"[program]\nmodule = \"a\"\nport = 1\n" + client, "scenario.toml:3: unknown key program.port"},
		{"[program]\nmodule = \"a\"\nports = [80]\n[client]\n", `read = "GET /{key}"`},
		{"[program]\nmodule = \"a\"\nports = [80]\nenv = [\"A\"]\n" + client, "NAME=VALUE"},
		{"[program]\nmodule = \"a\"\nports = [80]\npatience = \"no\"\n" + client, "such as 30m"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "value = \"x\"\n", "in parentheses"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "swap = \"PUT /{key} {value}\"\n", "both {expect} and {value}"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "swapped = \"x\"\n", "swap and swapped must be set together"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "protocol = \"grpc\"\n", "http, line or redis"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "[checks]\nmodel = \"x\"\n", "use one of register"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "[faults]\nfamilies = [\"x\"]\n", "use process, power"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "[faults]\nplan = [\"crash\"]\n", "scenario.toml:8: "},
		{"[program]\nmodule = \"a\"\nports = [80]\nengine = \"x\"\n" + client, "use wazero"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "[checks]\ngrace = \"1s\"\n", "grace is for the models watch and lease"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "[checks]\nmodel = \"watch\"\ngrace = \"1\"\n", "such as 5s"},
		{"[program]\nmodule = \"a\"\nports = [80]\n" + client + "[checks]\nmodel = \"lease\"\ndrift = \"0.1\"\n", "use 0% to 100%"},
		{"duration = \"30\"\n[program]\nmodule = \"a\"\nports = [80]\n" + client, "with its unit"},
		{"[program\n", "scenario.toml:2"},
	} {
		name := filepath.Join(t.TempDir(), "scenario.toml")
		if err := os.WriteFile(name, []byte(c.text), 0o666); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(name); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s\ngives %v\nand not %q", c.text, err, c.says)
		}
	}
}
