package program

import (
	"fmt"
	"reflect"
	"testing"
)

func TestPlainRowsEqualDecodedRows(t *testing.T) {
	keys := []string{`"k"`, `""`, `"],["`, `"\u0041"`, `"k" `, "\"\xff\"", `1`}
	values := []string{`-1`, `[1,22]`, `[]`, `null`, `1.5`, `1,2`, `[1],["a",2]`, `[12],["a"]`, `[],["a"]`, `[[1],["a",2]]`, `1]],"more":[["a",2`}
	plain := 0
	for _, key := range keys {
		for _, value := range values {
			text := fmt.Appendf(nil, `{"rows":[[%s,%s],["last",3]]}`, key, value)
			got, ok := plainRows(text)
			if !ok {
				continue
			}
			plain++
			if want, err := rows(text); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %v, want %v, %v", text, got, want, err)
			}
		}
	}
	if plain != 6 {
		t.Errorf("%d texts were plain, want 3 keys with 2 values", plain)
	}
}
