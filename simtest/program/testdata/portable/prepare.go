package portable

import (
	"os"
	"slices"
)

// This initializer runs portable code in a package that the program may never use.
func init() {
	if slices.Contains(os.Args, "prepared") {
		alignment()
	}
}
