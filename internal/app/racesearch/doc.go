// Package racesearch is the search for an application's races in one run: it decides when
// connections are held, has package race analyze the history, and turns the patterns into a
// verdict.
package racesearch
