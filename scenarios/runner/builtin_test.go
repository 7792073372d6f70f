package runner

import (
	"reflect"
	"testing"
)

func TestCallerCannotModifyCachedScenario(t *testing.T) {
	first, err := loadScenario("waits")
	if err != nil {
		t.Fatal(err)
	}
	first.Duration++
	clear(*first.Vary.Choices)
	second, _ := loadScenario("waits")
	want, _ := readScenario("waits")
	if !reflect.DeepEqual(second, want) {
		t.Errorf("got\n%s\nwant\n%s", second, want)
	}
}
