package smith

import "testing"

func TestAlgorithmsOfPgcryptoAreValues(t *testing.T) {
	for message, want := range map[string]bool{
		"password hashes based on DES are not supported": true, `cipher "bf" is not supported`: true, "COMMENT ON RULE is not supported yet": false,
	} {
		if UnsupportedValue("0A000", message) != want {
			t.Errorf("%s: want %t", message, want)
		}
	}
}
