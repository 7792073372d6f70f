package build

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/internal/guest/overlay"
)

// fallbackToolchain builds guests if the user's Go cannot. Tests replace it by one that is installed.
var fallbackToolchain = overlay.Toolchain()

// announced has the notices on toolchains that this process has printed.
var announced sync.Map

// prepareToolchain chooses the Go that builds the guest, and returns which files of its standard
// library the patch replaces. That is the Go which the go command selects for the module, if the
// patch was written for it. Otherwise it is the newest one that we know, and a notice goes to log.
func (g *gocmd) prepareToolchain(name string, patch rootPatch, log io.Writer) (replaced map[string]string, err error) {
	own := g.version
	unfit := fmt.Errorf("this simulator builds guests with %s, and not yet with %s", overlay.Release(), own)
	if overlay.Knows(own) {
		// Even a minor version can change a patched line.
		replaced, unfit = g.patchToolchain(name, patch)
		if _, misfit := errors.AsType[*overlay.MisfitError](unfit); !misfit {
			return replaced, unfit
		}
	} else if version.Compare(own, fallbackToolchain) < 0 {
		unfit = fmt.Errorf("%s is too old to build guests", own)
	}
	if err := g.switchToolchain(); err != nil {
		return nil, fmt.Errorf("%w\n%w", unfit, err)
	}
	if replaced, err = g.patchToolchain(name, patch); err != nil {
		return nil, err
	}
	notice := fmt.Sprintf("notice: guests are built with %s, because this simulator cannot build them with %s", g.version, own)
	if _, repeated := announced.LoadOrStore(notice, true); !repeated {
		fmt.Fprintln(cmp.Or(log, status.Writer(os.Stderr)), notice)
	}
	return replaced, nil
}

// patchToolchain patches the standard library of the current toolchain, wherever that is.
func (g *gocmd) patchToolchain(name string, patch rootPatch) (replaced map[string]string, err error) {
	if g.inModuleCache(g.root) {
		if err := g.leaveModuleCache(); err != nil {
			return nil, fmt.Errorf("preparing the downloaded %s for guests: %w", g.version, err)
		}
	}
	_, replaced, err = g.patchRoot(name, patch)
	return replaced, err
}

// switchToolchain selects a Go that we know and that the module accepts. Its errors name a remedy.
func (g *gocmd) switchToolchain() error {
	required, err := g.requiredGo()
	if err != nil {
		return err
	}
	wanted := slices.MaxFunc([]string{fallbackToolchain, required}, version.Compare)
	switch {
	case wanted == fallbackToolchain && wanted == g.version:
		return errors.New("its files seem to be changed: install it again")
	case !overlay.Knows(wanted) || wanted == g.version:
		lower := "go get go@" + strings.TrimPrefix(fallbackToolchain, "go")
		if g.work != "" {
			lower += " in each module, and go work edit -go=" + strings.TrimPrefix(fallbackToolchain, "go")
		}
		return fmt.Errorf("the module requires %s. Use a newer simulator, an older version of the module, or lower the requirement: %s", required, lower)
	case g.selection == "local" || strings.HasSuffix(g.selection, "path"):
		return fmt.Errorf("your setting of GOTOOLCHAIN forbids downloads. Run the command again with GOTOOLCHAIN=%s, or put that Go first in PATH", wanted)
	}
	defer status.Begin("getting " + wanted).End()
	g.command, g.env = "", append(g.env, "GOROOT=", "GOTOOLCHAIN="+wanted)
	err = g.look()
	if err == nil && g.version != wanted {
		err = fmt.Errorf("%s cannot switch toolchains", g.version)
	}
	if err != nil {
		return fmt.Errorf("%w\nThe go command could not get %s. Run the command once with a GOPROXY that has it, or put that Go first in PATH", err, wanted)
	}
	return nil
}

// requiredGo returns the oldest version of Go that the module or workspace accepts, or "go" if any.
func (g *gocmd) requiredGo() (string, error) {
	args := []string{"mod", "edit", "-json", g.mod}
	if g.work != "" {
		args = []string{"work", "edit", "-json", g.work}
	}
	text, err := g.run(args...)
	if err != nil {
		return "", err
	}
	var file struct{ Go string }
	err = json.Unmarshal([]byte(text), &file)
	return "go" + file.Go, err
}

// inModuleCache reports whether a folder lies where the go command allows no overlay.
func (g *gocmd) inModuleCache(dir string) bool {
	return strings.HasPrefix(dir, g.cache+string(filepath.Separator))
}

// leaveModuleCache links a downloaded toolchain into a folder outside of the module cache, and runs
// its go command from there afterwards.
func (g *gocmd) leaveModuleCache() error {
	key := sha256.Sum256([]byte(g.root))
	root := filepath.Join(cacheDir(), fmt.Sprintf("root-%s-%x", g.version, key[:6]))
	if err := os.MkdirAll(cacheDir(), 0o777); err != nil {
		return err
	}
	if err := os.Symlink(g.root, root); err != nil && !os.IsExist(err) {
		// On Windows, links need a privilege.
		if root, err = stored("root-"+g.version+"-whole", g.root, nil); err != nil {
			return err
		}
	}
	// Any other GOTOOLCHAIN could switch back to the module cache.
	g.env = append(g.env, "GOROOT="+root, "GOTOOLCHAIN=local")
	g.root, g.command = root, filepath.Join(root, "bin", "go")
	return nil
}

// GoVersion returns the version of the go command outside of any module, or "" if there is none.
func GoVersion() string {
	out, _ := (&gocmd{dir: os.TempDir(), host: true}).run("env", "GOVERSION")
	return strings.TrimSpace(out)
}
