package guest

import "testing"

func TestWithoutTypeArguments(t *testing.T) {
	for name, want := range map[string]string{
		"main.f":                               "main.f",
		"main.F[go.shape.[]map[int]int].func1": "main.F[...].func1",
		"main.(*Set[go.shape.int]).Map[go.shape.[2]int]": "main.(*Set[...]).Map[...]",
		`main.F[go.shape.struct { A int "]" }].func1`:    "main.F[...].func1",
	} {
		if got := withoutTypeArguments(name); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
