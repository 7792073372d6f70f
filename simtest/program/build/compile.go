package build

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/simtest/internal/guest/overlay"
)

// compilation is the work on one program. It takes rounds: the files for Linux may import further
// packages, and a package that the compiler refuses is tried again with more of its portable files.
type compilation struct {
	*gocmd
	scratch, target, tags string
	tests                 bool // compile the target's tests
	cover                 bool
	buildFlags            []string // that go list does not need
	compiler              string   // replaces Go's own, unless it is ""
	coverPackages         string
	standard              map[string]string // the overlay of the standard library
	libraries             []overlay.Library
	unixNames             nameSet // that the simulator implements
	toolTags              []string
	library               string // see Program
	overrides             []*override

	sources   *sourceReader     // of the last round, if there are overrides
	imported  []listed          // packages, and those of the standard library
	args      []string          // that go list and go build share
	packages  []listed          // all that the program imports, as of the last round
	units     []*unit           // of all rounds
	relocated map[string]string // the folders that replace those of the module cache
	written   int               // files in the scratch folder

	mainPackage string // its import path
	binary      []byte // nil: the package has no tests
	targetDir   string
}

// listed is what go list says of a package.
type listed struct {
	ImportPath, Dir string
	Name            string
	GoFiles         []string
	Imports         []string
	Module          *module // nil: of the standard library, or not found
}

type module struct {
	Path, Version, Dir string
}

func (c *compilation) fileTags() fileTags {
	return fileTags{user: c.tags, goVersion: c.version, tool: c.toolTags}
}

func (c *compilation) overlayFile() string { return filepath.Join(c.scratch, "overlay.json") }

// prepare sets what all rounds share.
func (c *compilation) prepare() (err error) {
	if c.libraries, err = overlay.Libraries(); err != nil {
		return err
	}
	c.unixNames = simulatedInUnix(c.libraries)
	c.relocated = map[string]string{}
	if c.args, err = c.ownFiles(c.scratch); err != nil {
		return err
	}
	if err := c.requireLibrary(); err != nil {
		return err
	}
	tags, err := c.run(slices.Concat([]string{"list", "-f", `{{join context.ToolTags " "}}`}, c.args, []string{"unsafe"})...)
	if err != nil {
		return c.explain(nil, err)
	}
	c.toolTags = strings.Fields(tags)
	c.args = append(c.args, "-tags="+c.tags, "-overlay="+c.overlayFile())
	return nil
}

// compile sets c.binary. Each round but the last uses up a selection of some unit, or a form of
// an override.
func (c *compilation) compile() error {
	if err := c.prepare(); err != nil {
		return err
	}
	for {
		if err := c.settle(); err != nil {
			return err
		}
		if err := c.checkLibrary(); err != nil {
			return err
		}
		if err := c.overrideConstants(); err != nil {
			return err
		}
		command := []string{"build"}
		if c.tests {
			command = []string{"test", "-c", "-vet=off"}
		}
		if c.cover && len(c.packages) > 0 {
			own := c.packages[len(c.packages)-1].Module.Path + "/..." // go list prints dependencies first
			command = append(command, "-covermode=set", "-coverpkg="+cmp.Or(c.coverPackages, own))
		}
		tools, err := c.toolFlags()
		if err != nil {
			return err
		}
		failure := c.link(slices.Concat(command, []string{"-trimpath", "-buildvcs=false", "-ldflags=-s -w"}, tools, c.buildFlags))
		if failure == nil {
			return nil
		}
		adapted, err := c.adaptOverrides(failure.Error())
		if err != nil {
			return err
		}
		if adapted {
			continue
		}
		refused := c.refused(failure.Error())
		changed := c.fallBack(refused)
		if !changed {
			return c.mentionOverrides(c.explain(refused, failure), failure.Error())
		}
	}
}

// settle adapts and lists the program's packages, until a listing has no new one that needs changes.
func (c *compilation) settle() error {
	for listed := false; ; listed = true {
		changed, err := c.writeUnits()
		if err != nil || listed && !changed {
			return err
		}
		if err := c.list(); err != nil {
			return err
		}
		if err := c.addUnits(); err != nil {
			return err
		}
	}
}

// list writes the overlay, and sets c.packages to what the program imports with it.
func (c *compilation) list() error {
	if err := writeOverlay(c.overlayFile(), c.overlayFiles()); err != nil {
		return err
	}
	out, err := c.run(slices.Concat([]string{"list", "-e", "-deps", fmt.Sprint("-test=", c.tests), "-json=ImportPath,Dir,Name,GoFiles,Imports,Module"}, c.args, []string{c.target})...)
	if err != nil {
		return c.explain(nil, err)
	}
	c.packages, c.imported = nil, nil
	for in := json.NewDecoder(strings.NewReader(out)); in.More(); {
		var p listed
		if err := in.Decode(&p); err != nil {
			return fmt.Errorf("what go list says of %s: %w", c.target, err)
		}
		c.mainPackage, c.targetDir = p.ImportPath, p.Dir // go list prints dependencies first
		c.imported = append(c.imported, p)
		if p.Module != nil && p.Dir != "" {
			c.packages = append(c.packages, p)
		}
	}
	return nil
}

// writeOverlay writes a file for the go command's -overlay.
func writeOverlay(file string, replaced map[string]string) error {
	text, err := json.Marshal(map[string]map[string]string{"Replace": replaced})
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o666)
}
