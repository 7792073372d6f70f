package corpus

import (
	"embed"
	"errors"
	"io/fs"
	"path"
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
		files, err := readFiles(source.files, ".", source.name)
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}

// publicFiles returns the scripts of those public suites that are present in a folder.
func publicFiles(folder fs.FS) (all []file, err error) {
	for _, suite := range []string{"sql/regress", "sql/logictest"} {
		files, err := readFiles(folder, suite, "")
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}

func readFiles(from fs.FS, root, prefix string) (files []file, err error) {
	err = fs.WalkDir(from, root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasSuffix(name, ".go") || strings.HasPrefix(entry.Name(), ".") {
			return err
		}
		text, err := fs.ReadFile(from, name)
		files = append(files, file{path.Join(prefix, name), string(text)})
		return err
	})
	return files, err
}
