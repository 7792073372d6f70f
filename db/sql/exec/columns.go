package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// Operations on whole vectors. Indexes of rows are int32; -1 is a row of NULLs, as outer joins add them.

func newBatch(cols []plan.Col, room int) *types.Batch {
	b := &types.Batch{Cols: make([]*types.Vec, len(cols))}
	for i, c := range cols {
		b.Cols[i] = types.NewVec(c.Type, room)
	}
	return b
}

// reuseBatch returns b without rows, or a new batch if b is nil.
func reuseBatch(b *types.Batch, cols []plan.Col, room int) *types.Batch {
	if b == nil {
		return newBatch(cols, room)
	}
	resetBatch(b)
	return b
}

func resetBatch(b *types.Batch) {
	b.N = 0
	for _, v := range b.Cols {
		v.Reset()
	}
}

// gather appends the rows of src that idx names to dst.
func gather(dst, src *types.Vec, idx []int32) {
	base := dst.Len()
	dst.Grow(len(idx))
	switch dst.Form {
	case types.Words:
		for _, i := range idx {
			var w int64
			if i >= 0 {
				w = src.Words[i]
			}
			dst.Words = append(dst.Words, w)
		}
	case types.Text:
		for _, i := range idx {
			var s string
			if i >= 0 {
				s = src.Text[i]
			}
			dst.Text = append(dst.Text, s)
		}
	case types.Datums:
		for _, i := range idx {
			var d types.Datum
			if i >= 0 {
				d = src.Datums[i]
			}
			dst.Datums = append(dst.Datums, d)
		}
		return
	}
	gatherNulls(dst, src, idx, base)
}

func gatherNulls(dst, src *types.Vec, idx []int32, base int) {
	for j, i := range idx {
		if i >= 0 && (src.Nulls == nil || !src.Nulls[i]) {
			if dst.Nulls != nil {
				dst.Nulls = append(dst.Nulls, false)
			}
			continue
		}
		if dst.Nulls == nil {
			dst.Nulls = make([]bool, base+j, max(base+len(idx), cap(dst.Words), cap(dst.Text)))
		}
		dst.Nulls = append(dst.Nulls, true)
	}
}

// appendRange appends rows [from, to) of src to dst.
func appendRange(dst, src *types.Vec, from, to int) {
	base := dst.Len()
	switch dst.Form {
	case types.Words:
		dst.Words = append(dst.Words, src.Words[from:to]...)
	case types.Text:
		dst.Text = append(dst.Text, src.Text[from:to]...)
	case types.Datums:
		dst.Datums = append(dst.Datums, src.Datums[from:to]...)
		return
	}
	switch {
	case src.Nulls != nil:
		if dst.Nulls == nil {
			dst.Nulls = make([]bool, base, max(base+to-from, cap(dst.Words), cap(dst.Text)))
		}
		dst.Nulls = append(dst.Nulls, src.Nulls[from:to]...)
	case dst.Nulls != nil:
		dst.Nulls = append(dst.Nulls, make([]bool, to-from)...)
	}
}

// view returns rows [from, to) of v without a copy.
func view(v *types.Vec, from, to int) *types.Vec { return setView(new(types.Vec), v, from, to) }

// setView is like view, but overwrites and returns out.
func setView(out, v *types.Vec, from, to int) *types.Vec {
	*out = types.Vec{Type: v.Type, Form: v.Form}
	if v.Nulls != nil {
		out.Nulls = v.Nulls[from:to]
	}
	switch v.Form {
	case types.Words:
		out.Words = v.Words[from:to]
	case types.Text:
		out.Text = v.Text[from:to]
	case types.Datums:
		out.Datums = v.Datums[from:to]
	}
	return out
}

func isNull(v *types.Vec, i int) bool {
	if v.Form == types.Datums {
		return v.Datums[i] == nil
	}
	return v.Nulls != nil && v.Nulls[i]
}

// bytesOf is about what rows [from, to) of v take in memory.
func bytesOf(v *types.Vec, from, to int) int64 {
	n := int64(to - from)
	switch v.Form {
	case types.Words:
		return 9 * n
	case types.Text:
		total := 17 * n
		for _, s := range v.Text[from:to] {
			total += int64(len(s))
		}
		return total
	}
	total := 16 * n
	for _, d := range v.Datums[from:to] {
		total += types.Memory(d)
	}
	return total
}
