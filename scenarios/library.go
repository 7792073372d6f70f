package scenarios

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/pgbench"
)

//go:embed files/*.toml found/*.toml
var files embed.FS

// Found names the embedded runs that once found a bug, sorted, in the form in which
// Load takes them: "found/log-unread". Each has the seed that found it.
func Found() []string {
	entries, err := files.ReadDir("found")
	if err != nil {
		panic("scenarios: the embedded files cannot be listed: " + err.Error())
	}
	var names []string
	for _, e := range entries {
		names = append(names, "found/"+strings.TrimSuffix(e.Name(), ".toml"))
	}
	return names
}

// List names the embedded scenarios, sorted.
func List() []string {
	entries, err := files.ReadDir("files")
	if err != nil {
		panic("scenarios: the embedded files cannot be listed: " + err.Error())
	}
	var names []string
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), ".toml"))
	}
	return names
}

// Doc returns the description of a scenario of List. Unlike Load, it does not validate the scenario,
// which resolves each of its variants.
func Doc(name string) (string, error) {
	var head struct{ Doc string }
	_, err := toml.DecodeFS(files, path.Join("files", name+".toml"), &head)
	return head.Doc, err
}

// Load reads an embedded scenario by its name, or a file by its path: whatever
// holds a slash or ends in .toml. Errors name the file and line.
func Load(nameOrPath string) (*Scenario, error) {
	var raw []byte
	var text string
	var err error
	where := nameOrPath
	if strings.HasPrefix(nameOrPath, "found/") && !strings.HasSuffix(nameOrPath, ".toml") {
		where = nameOrPath + ".toml"
		raw, err = files.ReadFile(where)
	} else if strings.Contains(nameOrPath, "/") || strings.HasSuffix(nameOrPath, ".toml") {
		text, err = nemesis.ReadText(nameOrPath)
	} else {
		where = path.Join("files", nameOrPath+".toml")
		if raw, err = files.ReadFile(where); err != nil {
			return nil, fmt.Errorf("unknown scenario %q: use one of %s, or the path of a file that ends in .toml", nameOrPath, strings.Join(List(), ", "))
		}
	}
	if err != nil {
		return nil, err
	}
	s, err := Parse(cmp.Or(text, string(raw)))
	if err != nil {
		return nil, spec.InFile(where, err)
	}
	if p := s.Workload.Pgbench; p.hasUnreadFiles() {
		if err = p.readFiles(path.Dir(nameOrPath)); err == nil {
			_, err = s.Spec().Validate()
		}
		var inScript *pgbench.Error
		if errors.As(err, &inScript) {
			return nil, &spec.Error{File: inScript.File, Line: inScript.Line, Err: inScript.Err}
		} else if err != nil {
			return nil, spec.InFile(where, err)
		}
	}
	if s.Snapshot != "" && !path.IsAbs(s.Snapshot) {
		s.Snapshot = path.Join(path.Dir(nameOrPath), s.Snapshot)
	}
	if s.Outside != "" && !path.IsAbs(s.Outside) {
		s.Outside = path.Join(path.Dir(nameOrPath), s.Outside)
	}
	return s, nil
}
