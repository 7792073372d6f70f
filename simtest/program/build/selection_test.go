package build

import (
	"strings"
	"testing"

	"simulacrum/simtest/internal/guest"
)

// planned returns the unit of a package with some files, without running the go command.
func planned(t *testing.T, content files) *unit {
	t.Helper()
	t.Setenv("CGO_ENABLED", "1")
	dir := content.write(t, t.TempDir())
	c := &compilation{
		gocmd:    &gocmd{version: "go1.26.0", syscallNames: nameSet{"Fdatasync": true, "Syscall": true}},
		packages: []listed{{ImportPath: "p", Dir: dir, Module: &module{Path: "p", Dir: dir}}},
	}
	if err := c.addUnits(); err != nil {
		t.Fatal(err)
	}
	return c.units[0]
}

func TestSelection(t *testing.T) {
	const (
		plain, system   = "package p\n", "package p\nimport `syscall`\n"
		other, generic  = "//go:build !linux\n\n" + plain, "//go:build !amd64\n\n" + plain
		withC, withoutC = plain + "import \"C\"\n", "//go:build !cgo\n\n" + plain
	)
	pair := func(linux string) files {
		return files{"f_linux.go": system + linux, "f_other.go": other + "func f() {}"}
	}
	for name, c := range map[string]struct {
		files          files
		chosen, reason string
		kind           guest.SubstituteKind
	}{
		"simulated call": {files: pair("func f() { syscall.Fdatasync(1) }"), chosen: "f_linux.go"},
		"unused call":    {files: pair("func f() {}; func g() { syscall.Mkfifo() }"), chosen: "f_linux.go"},
		"call and sync":  {files: pair("func f() { syscall.Mkfifo(); syscall.Fdatasync(1) }"), chosen: "f_linux.go"},
		"lost export":    {files: pair("func f() { syscall.Mkfifo() }; func G() {}"), chosen: "f_linux.go"},
		"missing call":   {pair("func f() { syscall.Mkfifo() }"), "f_other.go", "syscall.Mkfifo", guest.SubstituteActs},
		"call by number": {pair("func f() { syscall.Syscall(syscall.SYS_BPF) }"), "f_other.go", "SYS_BPF", guest.SubstituteActs},
		"query":          {pair("func f() { syscall.Sysinfo() }"), "f_other.go", "syscall.Sysinfo", guest.SubstituteInspects},
		"query and data": {pair("func f() { syscall.Sysinfo(); x.Write() }"), "f_other.go", "syscall.Sysinfo", guest.SubstituteActs},
		"named field":    {pair("func f() { var x struct{ SendTimeout int }; x.SendTimeout = syscall.Sysinfo() }"), "f_other.go", "syscall.Sysinfo", guest.SubstituteInspects},
		"called field":   {pair("func f() { var x struct{ Send hook }; x.Send(syscall.Sysinfo()) }"), "f_other.go", "syscall.Sysinfo", guest.SubstituteActs},
		"stored call":    {pair("func f() { var x struct{ Write hook }; x.Write = syscall.Write; syscall.Sysinfo() }"), "f_other.go", "syscall.Sysinfo", guest.SubstituteActs},
		"assembly beside a sync": {files{
			"crc_amd64.go": plain + "func crc()", "f_amd64.go": plain + "func f() { crc() }", "f_other.go": generic + "func f() {}",
			"sync_linux_amd64.go": system + "func g() { syscall.Fdatasync(1) }", "sync_other.go": generic + "func g() {}",
		}, "f_other.go sync_linux_amd64.go", "crc_amd64.go, f_amd64.go (assembly)", guest.SubstituteComputes},
		"cgo":       {files{"c.go": withC + "func f() { C.fsync(1) }", "f.go": withoutC + "func f() {}"}, "f.go", "c.go (cgo)", guest.SubstituteActs},
		"allocator": {files{"c.go": withC + "func f() { C.malloc(1) }", "f.go": withoutC + "func f() {}"}, "f.go", "c.go (cgo)", guest.SubstituteComputes},
	} {
		c.files["a.go"] = plain + "func A() { f() }"
		u := planned(t, c.files)
		chosen, text := strings.Join(u.current().files.names(), " "), u.difference()
		if chosen != "a.go "+c.chosen || u.current().kind != c.kind || (text == "") != (c.reason == "") {
			t.Errorf("%s: got %s of kind %d: %s", name, chosen, u.current().kind, text)
		}
		has(t, name, text, c.reason)
	}
}

// Portable code that is only a constant is reported by the functions that use it.
func TestConstantIsReported(t *testing.T) {
	rewritten := planned(t, files{
		"a.go":     "package p\nfunc A() { println(fast) }\nfunc B() {}",
		"c.go":     "package p\nimport \"C\"\nconst fast = C.FAST",
		"other.go": "//go:build !cgo\n\npackage p\nconst fast = 0",
	}).rewrittenFiles()
	has(t, "a.go", string(rewritten["a.go"]), ".Run(); println(fast) }\nfunc B() {}")
}

func TestGOOS(t *testing.T) {
	for text, want := range map[string]string{
		"import `runtime`; const a, b = runtime.GOOS, `runtime.GOOS`": "runtime.SimOS, `runtime.GOOS`",
		"import r `runtime`; var a, b = r.GOOS, context.GOOS":         "r.SimOS, context.GOOS",
		"import . `runtime`; var a = struct{GOOS string}{GOOS: GOOS}": "struct{GOOS string}{GOOS: SimOS}",
	} {
		has(t, text, string(planned(t, files{"a.go": "package p;" + text}).rewrittenFiles()["a.go"]), want)
	}
}
