package driver

import (
	"errors"
	"testing"
)

// With a commit wait, the final reads of many healthy slots can take longer than the settling time.
func TestServedSlotsAreProgress(t *testing.T) {
	reports := 0
	c := &Client{Now: func() int64 { return 0 }, Progress: func() { reports++ }}
	b := &Base{}
	b.Slots = 5
	f := b.ServeSlots(c, func(slot int) error {
		if slot == 3 {
			return errors.New("unavailable")
		}
		return nil
	})
	if f.Served != 3 || reports != 3 {
		t.Errorf("%d slots served and %d reports of progress, want 3 of each", f.Served, reports)
	}
}
