package gotest

import (
	"strings"
	"testing"
)

func TestConverterIsAsNewAsGuest(t *testing.T) {
	for guest, want := range map[string]string{"go1.27.3": "GOTOOLCHAIN=go1.27.3", "go1.26.9": "", "go1.25.1": "", "": ""} {
		if got := strings.Join(toolchainSetting(guest, "go1.26.8"), " "); got != want {
			t.Errorf("%q: got %q, want %q", guest, got, want)
		}
	}
}
