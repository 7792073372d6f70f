package guest

import "github.com/tetratelabs/wazero/api"

// constantCall is the host call with which a program initializes a constant that its build has changed.
const constantCall = "constant"

// chooseConstant(index) returns an element of Config.Constants in place of an error number.
func chooseConstant(g *guest, _ api.Memory, a []uint64) errno {
	if a[0] >= uint64(len(g.cfg.Constants)) {
		return 0
	}
	return errno(g.cfg.Constants[a[0]])
}
