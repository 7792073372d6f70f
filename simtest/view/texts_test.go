package view

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
)

func TestTextList(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l textList
		texts := rapid.SliceOfN(rapid.StringN(0, 8, -1), 1, 40).Draw(t, "texts")
		for i := range texts {
			texts[i] = strings.Repeat(texts[i], rapid.SampledFrom([]int{1, blockBytes / 10}).Draw(t, "repetitions"))
			l.add(texts[i])
		}
		for _, i := range rapid.SliceOf(rapid.IntRange(0, len(texts)-1)).Draw(t, "reads") {
			if got := l.get(i); got != texts[i] {
				t.Fatalf("text %d is %.40q, want %.40q", i, got, texts[i])
			}
		}
	})
}
