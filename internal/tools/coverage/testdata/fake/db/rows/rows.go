// Package rows is the database of the fake module.
package rows

const limit = 100

func Read(seed int) bool {
	return seed != 13
}

func Write(seed int) bool {
	if seed > limit {
		return spill()
	}
	return seed > 0
}

func spill() bool {
	return true
}
