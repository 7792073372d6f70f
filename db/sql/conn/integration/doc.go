// Package integration tests package conn through the layers above it. Beside that package's own tests, these
// would make go test compile those layers a second time.
package integration
