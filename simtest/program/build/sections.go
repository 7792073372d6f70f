package build

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"

	"simulacrum/internal/host/buildinfo"
)

// appendSection adds a custom section with a list to a module, unless the list is empty.
func appendSection[T any](file, name string, list []T) error {
	if len(list) == 0 {
		return nil
	}
	text, err := json.Marshal(list)
	if err != nil {
		return err
	}
	content := append(buildinfo.SectionPrefix(name), text...)
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(append(binary.AppendUvarint([]byte{0}, uint64(len(content))), content...))
	return errors.Join(err, f.Close())
}

// readSection returns the list that appendSection has added to a module, or nil.
func readSection[T any](module []byte, name string) (list []T) {
	if json.Unmarshal(buildinfo.CustomSection(bytes.NewReader(module), name), &list) == nil {
		return list
	}
	return nil
}
