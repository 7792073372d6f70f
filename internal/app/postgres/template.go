package postgres

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"simulacrum/internal/host/process"
)

var initdbFlags = []string{"-U", "root", "-A", "trust", "-E", "UTF8", "--locale=C.UTF-8", "--no-sync"}

// createData makes the data directory of a new server, owned by owner unless that is nil. initdb
// takes about a second, so its result is kept as a template in the user's cache and copied.
func createData(bin, data string, owner *process.Account) error {
	template, err := templatePath(bin)
	if err != nil {
		return err
	}
	if _, err := os.Stat(template); err == nil {
		return copyData(template, data, owner)
	}
	initdb := exec.Command(filepath.Join(bin, "initdb"), append([]string{"-D", data}, initdbFlags...)...)
	initdb.Dir = filepath.Dir(data)
	process.RunAs(initdb, owner)
	if out, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, out)
	}
	// Without a writable cache, each server runs initdb.
	_ = saveTemplate(data, template)
	return nil
}

// templatePath returns the place of the template for the installed server and initdbFlags.
func templatePath(bin string) (string, error) {
	server, err := os.Stat(filepath.Join(bin, "postgres"))
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	key := sha256.Sum256(fmt.Append(nil, bin, server.Size(), server.ModTime().UnixNano(), initdbFlags))
	return filepath.Join(cache, "simulacrum-postgres", fmt.Sprintf("%x", key[:8])), nil
}

// saveTemplate publishes a copy of data by a rename, since other test processes may be reading or
// saving the same template.
func saveTemplate(data, template string) error {
	if err := os.MkdirAll(filepath.Dir(template), 0o700); err != nil {
		return err
	}
	partial, err := os.MkdirTemp(filepath.Dir(template), "partial")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	if err := os.CopyFS(partial, os.DirFS(data)); err != nil {
		return err
	}
	return os.Rename(partial, template)
}

func copyData(template, data string, owner *process.Account) error {
	if err := os.Mkdir(data, 0o700); err != nil { // the server refuses wider permissions
		return err
	}
	if err := os.CopyFS(data, os.DirFS(template)); err != nil {
		return fmt.Errorf("copying the template %s, which can be deleted: %w", template, err)
	}
	if owner == nil {
		return nil
	}
	return filepath.WalkDir(data, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Chown(name, owner.UID, owner.GID)
	})
}
