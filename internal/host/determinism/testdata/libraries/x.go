// Claim: building a message that a library encodes in map order is reported; receiving one is not.
package libraries

import "github.com/jackc/pgx/v5/pgproto3"

func messages(parameters map[string]string, fields map[byte]string) []pgproto3.Message {
	return []pgproto3.Message{
		&pgproto3.StartupMessage{Parameters: parameters}, // want "pgproto3.StartupMessage.Parameters is encoded in map order"
		&pgproto3.ErrorResponse{UnknownFields: fields},   // want "pgproto3.ErrorResponse.UnknownFields is encoded in map order"
		&pgproto3.NoticeResponse{UnknownFields: fields},  // want "pgproto3.NoticeResponse.UnknownFields is encoded in map order"
		&pgproto3.ErrorResponse{Code: "40001"},
	}
}

func user(m *pgproto3.StartupMessage) string { return m.Parameters["user"] }
