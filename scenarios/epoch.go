package scenarios

import (
	"fmt"

	"github.com/BurntSushi/toml"
)

// validateEpoch accepts the years 2016 to 2099, in which unique_rowid is positive.
func (s *Scenario) validateEpoch() (toml.Key, error) {
	const first, end = 1451606400, 4102444800
	if s.Epoch != 0 && (s.Epoch < first || s.Epoch >= end) {
		return toml.Key{"epoch"}, fmt.Errorf("epoch = %d: use the seconds since 1970 of a time in the years 2016 to 2099", s.Epoch)
	}
	return nil, nil
}
