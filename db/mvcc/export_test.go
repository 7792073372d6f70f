package mvcc

// WithEngine is withEngine for the tests of package mvcc_test.
var WithEngine = withEngine
