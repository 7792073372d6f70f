package build

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"simulacrum/simtest/internal/guest/overlay"
)

// libraryFiles returns the files that package overlay has for a package, by their base names.
func libraryFiles(p listed, known []overlay.Library) map[string][]byte {
	files := map[string][]byte{}
	for _, l := range known {
		for name, text := range l.Files {
			if l.Module == p.Module.Path && l.Fits(p.Module.Version) && filepath.Join(p.Module.Dir, filepath.Dir(name)) == p.Dir {
				files[filepath.Base(name)] = text
			}
		}
	}
	return files
}

// outsideOfCache returns a folder outside of the module cache with the files of a module in it. That
// is a path through a link if possible, and otherwise a copy.
func (g *gocmd) outsideOfCache(m *module) (string, error) {
	files := map[string][]byte{}
	key := sha256.Sum256([]byte(g.cache))
	link := filepath.Join(cacheDir(), fmt.Sprintf("modules-%x", key[:6]))
	if _, err := os.Stat(filepath.Join(m.Dir, "go.mod")); os.IsNotExist(err) { // older than modules
		files["go.mod"] = []byte("module " + m.Path + "\n")
	} else if err := os.Symlink(g.cache, link); err == nil || os.IsExist(err) { // on Windows, links need a privilege
		return filepath.Join(link, strings.TrimPrefix(m.Dir, g.cache)), nil
	}
	dir, err := stored(strings.ReplaceAll(m.Path, "/", "-")+"@"+m.Version+"-whole", m.Dir, files)
	if err != nil {
		return "", fmt.Errorf("a copy of %s: %w", m.Path, err)
	}
	return dir, nil
}

// ownFiles copies the user's go.mod, or go.work, into the scratch folder, and returns the arguments with which the go command takes the copy.
func (g *gocmd) ownFiles(scratch string) ([]string, error) {
	if g.work != "" {
		file := filepath.Join(scratch, "go.work")
		err := g.workspace(file)
		g.env = append(g.env, "GOWORK="+file)
		return nil, err
	}
	mod := filepath.Join(scratch, "go.mod")
	if err := copyFile(g.mod, mod); err != nil {
		return nil, err
	}
	if err := copyFile(strings.TrimSuffix(g.mod, ".mod")+".sum", filepath.Join(scratch, "go.sum")); err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	return []string{"-mod=mod", "-modfile=" + mod}, nil
}

// replace makes the scratch folder's go.mod or go.work take a module from a folder. Its other versions
// keep their requirements, so the versions of all modules stay the same.
func (g *gocmd) replace(scratch string, m *module, dir string) error {
	kind := "mod"
	if g.work != "" {
		kind = "work"
	}
	_, err := g.run(kind, "edit", "-replace="+m.Path+"@"+m.Version+"="+dir, filepath.Join(scratch, "go."+kind))
	return err
}

// workspace writes a copy of the user's go.work in which all folders are absolute. It does not use
// go work edit, which finds a folder only if it is spelled in the canonical way.
func (g *gocmd) workspace(file string) error {
	text, err := os.ReadFile(g.work)
	if err != nil {
		return err
	}
	w, err := modfile.ParseWork(g.work, text, nil)
	if err != nil {
		return err
	}
	// In both directives, the folder is the last word of the line.
	makeAbsolute := func(line *modfile.Line, folder string) {
		if !filepath.IsAbs(folder) {
			line.Token[len(line.Token)-1] = modfile.AutoQuote(filepath.Join(filepath.Dir(g.work), folder))
		}
	}
	for _, u := range w.Use {
		makeAbsolute(u.Syntax, u.Path)
	}
	for _, r := range w.Replace {
		if r.New.Version == "" {
			makeAbsolute(r.Syntax, r.New.Path)
		}
	}
	if err := copyFile(g.work+".sum", file+".sum"); err != nil && !os.IsNotExist(err) {
		return err
	}
	return os.WriteFile(file, modfile.Format(w.Syntax), 0o666)
}

func copyFile(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, b, 0o666)
}

// stored returns a folder in the user's cache with a copy of dir ("": of nothing) and the files. Its
// name depends on its content, so that the go command finds what it compiled before.
func stored(name, dir string, files map[string][]byte) (string, error) {
	h := sha256.New()
	fmt.Fprintln(h, dir)
	for _, f := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(h, "%s %d\n%s", f, len(files[f]), files[f])
	}
	home := cacheDir()
	place := filepath.Join(home, name+"-"+hex.EncodeToString(h.Sum(nil)[:6]))
	if _, err := os.Stat(place); err == nil {
		return place, nil
	}
	if err := os.MkdirAll(home, 0o777); err != nil {
		return "", err
	}
	draft, err := os.MkdirTemp(home, ".draft-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(draft)
	if dir != "" {
		if err := copyTree(dir, draft); err != nil {
			return "", err
		}
	}
	for name, text := range files {
		at := filepath.Join(draft, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(at), 0o777); err != nil {
			return "", err
		}
		if err := os.WriteFile(at, text, 0o666); err != nil {
			return "", err
		}
	}
	if err := os.Rename(draft, place); err != nil {
		if _, there := os.Stat(place); there == nil { // another build was quicker
			return place, nil
		}
		return "", err
	}
	return place, nil
}

// copyTree copies a module, with its tests and their data. The module cache is read-only; the copy is not.
func copyTree(from, to string) error {
	return filepath.WalkDir(from, func(name string, d os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, name)
		if err != nil {
			return err
		}
		switch {
		case d.IsDir() && d.Name() == ".git":
			return filepath.SkipDir
		case d.IsDir():
			return os.MkdirAll(filepath.Join(to, rel), 0o777)
		case !d.Type().IsRegular():
			return nil
		}
		return copyFile(name, filepath.Join(to, rel))
	})
}
