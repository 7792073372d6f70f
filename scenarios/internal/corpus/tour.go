package corpus

import "math/rand/v2"

// Random episodes need thousands of draws to reach each example, and often mutate it or end before
// it. The tour visits them all in turn: consecutive numbers run consecutive passages unchanged.

// Passages of the tour overlap, so that a transaction at the end of one is whole in the next.
const tourPassageLength, tourStep = 56, 44

// addToTour adds passages that cover the script.
func (c *Corpus) addToTour(script *Script) {
	for start, end := 0, 0; end < len(script.Statements); start += tourStep {
		end = min(start+tourPassageLength, len(script.Statements))
		c.tour = append(c.tour, passage{script, start, end})
	}
}

// TourGenerator is like Generator, but the episode starts with the passage that has the given number,
// modulo their count. The seed decides the plans, the isolation level and the later variations.
func (c *Corpus) TourGenerator(number, seed uint64, database string) *Generator {
	g := c.generatorOf(c.tour[number%uint64(len(c.tour))], rand.New(rand.NewPCG(seed, 0)), database)
	g.onTour = true
	return g
}
