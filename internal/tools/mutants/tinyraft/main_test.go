package main

import (
	"testing"

	"simulacrum/simtest"
)

func TestRaftIsCorrect(t *testing.T) {
	for _, s := range systems() {
		simtest.Run(t, s, 1, 10)
	}
}
