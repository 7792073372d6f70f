package wire

import "strings"

// Response is what the server sends for a request.
type Response struct {
	Columns    []string // of the last RowDescription
	OIDs       []uint32
	Rows       [][][]byte
	Tag        string // of the last statement
	Copied     []byte
	Notices    []string
	Negotiated bool
	SASL       string // the offered mechanisms, the challenge or the signature

	Code, Message string // of the first error
	Position      int
	Where         string // the routines that were running
	Fatal         bool
}

// Texts returns the rows as text, with "NULL" for NULL.
func (r *Response) Texts() (rows [][]string) {
	for _, values := range r.Rows {
		row := make([]string, len(values))
		for i, v := range values {
			if row[i] = string(v); v == nil {
				row[i] = "NULL"
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// Lines returns each row with its values separated by spaces.
func (r *Response) Lines() (lines []string) {
	for _, row := range r.Texts() {
		lines = append(lines, strings.Join(row, " "))
	}
	return lines
}

// Column returns the values of column i, or of the last column if there are fewer.
func (r *Response) Column(i int) (values []string) {
	for _, row := range r.Texts() {
		values = append(values, row[min(i, len(row)-1)])
	}
	return values
}

// Value returns the last value of the first row, or "".
func (r *Response) Value() string {
	if len(r.Rows) == 0 || len(r.Rows[0]) == 0 {
		return ""
	}
	return r.Texts()[0][len(r.Rows[0])-1]
}
