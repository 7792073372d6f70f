// Package availability decides which requests a replicated system had to serve while faults lasted,
// and whether it served them in time.
//
// The unit is a range and a gateway. Service is due if the gateway is healthy, a majority of the
// range's voters are healthy and connected to one another, and the gateway reaches one of them.
//
//	nemesis.Health, voters --> Model.Excuse --> when service was due ---.
//	requests of each unit ----------------------------------------------+--> Model.Judge --> Report
//	faults, each with the bounds that its timers give ------------------'
//
// A wait lasts from a unit's first unanswered request to its next answer, and counts only while
// service is due. It is late if it outlasts the bounds of all faults that can have caused it.
package availability
