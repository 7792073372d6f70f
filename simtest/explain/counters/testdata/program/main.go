// Program prints the counts of two of its own calls.
package main

import (
	"fmt"
	"log"

	"simulacrum/simtest/explain/counters"
)

type total struct{ n int }

func (t *total) addEven(limit int) {
	for i := range limit {
		if i%2 == 0 {
			t.n += i
			t.n++
		}
	}
}

func main() {
	r, err := counters.Open()
	if err != nil {
		log.Fatal(err)
	}
	for _, limit := range []int{400, 0} {
		counts := make([]uint64, len(r.Blocks))
		new(total).addEven(limit)
		if err := r.Drain(counts); err != nil {
			log.Fatal(err)
		}
		for i, b := range r.Blocks {
			if counts[i] > 0 && b.Function != "main" {
				fmt.Printf("%s line %d, %d statements: %d\n", b.Function, b.Line, b.Statements, counts[i])
			}
		}
	}
}
