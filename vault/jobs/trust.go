package jobs

import (
	"errors"
	"fmt"
	"os"

	"holdfast/internal/typed"
)

// ErrWritable refuses a file that would let another user run commands as this one.
var ErrWritable = errors.New("it can name commands, and another user can change it")

const fileLimit = 1 << 20

func readTrusted(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	if err := trusted(path); err != nil {
		return nil, fmt.Errorf("%s is refused: %w", path, err)
	}
	return typed.ReadFile(path, fileLimit)
}
