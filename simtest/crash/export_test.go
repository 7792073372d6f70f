package crash

import "testing"

// SetOutDir makes each crash test save its states below the folder that dirOf returns for it.
func SetOutDir(dirOf func(testing.TB) string) { testOutDir = dirOf }
