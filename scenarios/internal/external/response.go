package external

import (
	"encoding/binary"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/race"
)

// responseOf returns what the search for races needs of a gateway's messages.
func responseOf(data []byte) (r race.Response) {
	const header = 5 // the type and the length
	for len(data) >= header {
		size := 1 + int(binary.BigEndian.Uint32(data[1:]))
		if size < header || size > len(data) {
			break
		}
		switch body := data[header:size]; data[0] {
		case 'K':
			var key pgproto3.BackendKeyData
			if key.Decode(body) == nil {
				r.PID = key.ProcessID
			}
		case 'E':
			var e pgproto3.ErrorResponse
			if e.Decode(body) == nil {
				r.Code, r.Detail = sqlstate.Code(e.Code), e.Detail
			}
		}
		data = data[size:]
	}
	return r
}
