package sqltest_test

import (
	"testing"

	"simulacrum/cluster/sqltest"
)

func TestDefaultPrivilegesMayRepeatExecute(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	g.expect(t, "CREATE USER ann; ALTER DEFAULT PRIVILEGES REVOKE EXECUTE, EXECUTE ON FUNCTIONS FROM public", "")
	g.expect(t, "CREATE FUNCTION f() RETURNS int RETURN 1; SET ROLE ann", "")
	g.expect(t, "SELECT f()", "error 42501")
}
