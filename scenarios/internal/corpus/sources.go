package corpus

import (
	"embed"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	sqltests "simulacrum/cluster/sqltest/testdata"
	builtintests "simulacrum/db/sql/builtins/testdata"
	conntests "simulacrum/db/sql/conn/testdata"
	memdbtests "simulacrum/db/sql/memdb/testdata"
	searchtests "simulacrum/db/sql/search/testdata"
)

//go:embed examples
var examples embed.FS

type file struct{ name, text string }

// ownFiles returns the scripts of this module. They are embedded so that a seed gives the same run
// in any directory.
func ownFiles() (all []file, err error) {
	for _, source := range []struct {
		name  string
		files fs.FS
	}{
		{"sqltest", sqltests.Scripts}, {"builtins", builtintests.Scripts}, {"conn", conntests.Scripts},
		{"memdb", memdbtests.Scripts}, {"search", searchtests.Scripts}, {"", examples},
	} {
		files, err := readFiles(source.files, source.name)
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}

// publicFiles reads scripts, and names each by its suite and file, which are the same on all machines.
func publicFiles(paths []string) (all []file, err error) {
	for _, name := range paths {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		all = append(all, file{path.Join(filepath.Base(filepath.Dir(name)), filepath.Base(name)), string(text)})
	}
	return all, nil
}

func readFiles(from fs.FS, prefix string) (files []file, err error) {
	err = fs.WalkDir(from, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasSuffix(name, ".go") || strings.HasPrefix(entry.Name(), ".") {
			return err
		}
		text, err := fs.ReadFile(from, name)
		files = append(files, file{path.Join(prefix, name), string(text)})
		return err
	})
	return files, err
}
