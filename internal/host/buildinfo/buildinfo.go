package buildinfo

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"

	"github.com/cespare/xxhash/v2"
)

// headSize is the part of an executable in which the linker places the build ID.
const headSize = 32 << 10

// buildID matches an ID that the go command has computed, as an ELF note or as text. An ID that a
// build system has set to a constant has another form.
var buildID = regexp.MustCompile(`Go(?:\x00\x00| build ID: ")((?:[\w-]{20}/){3}[\w-]{20})`)

var executable = sync.OnceValues(func() (string, error) {
	name, err := os.Executable()
	if err != nil {
		return "", err
	}
	return HashExecutable(name)
})

// Executable returns the hash of the running executable.
func Executable() (string, error) { return executable() }

// HashExecutable returns a hash of a program's build ID and size, or of the whole file if it has no ID.
func HashExecutable(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, headSize))
	if err != nil {
		return "", err
	}
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	if m := buildID.FindSubmatch(head); m != nil {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %d", m[1], info.Size()))
		return hex.EncodeToString(sum[:6]), nil
	}
	return HashFile(name)
}

// HashFile returns a hash of a file's contents, in twelve hexadecimal digits.
func HashFile(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := xxhash.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)[:6]), nil
}

// Commit is a state of a git checkout. Its Hash is empty if the state is unknown.
type Commit struct {
	Hash     string
	Modified bool // the checkout has local changes
}

// OwnCommit returns the commit of the running executable.
func OwnCommit() (c Commit) {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				c.Hash = fmt.Sprintf("%.12s", s.Value)
			case "vcs.modified":
				c.Modified = s.Value == "true"
			}
		}
	}
	// go run and go test record no commit, but they have just built from the working directory.
	if c.Hash == "" && strings.Contains(filepath.ToSlash(os.Args[0]), "/go-build") {
		return CommitOf(".")
	}
	return c
}

var commits sync.Map // of Commit, by folder

// CommitOf returns the state that the checkout around a folder had at the first call.
func CommitOf(dir string) (c Commit) {
	if known, ok := commits.Load(dir); ok {
		return known.(Commit)
	}
	// Without git or a checkout there is no output, and the commit stays unknown.
	out, _ := exec.Command("git", "--no-optional-locks", "-C", dir, "status", "--porcelain=v2", "--branch", "--untracked-files=no").Output()
	for line := range strings.Lines(string(out)) {
		if hash, ok := strings.CutPrefix(line, "# branch.oid "); ok && !strings.HasPrefix(hash, "(initial)") {
			c.Hash = fmt.Sprintf("%.12s", hash)
		}
		c.Modified = c.Modified || !strings.HasPrefix(line, "#")
	}
	commits.Store(dir, c)
	return c
}
