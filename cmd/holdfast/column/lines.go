package column

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"holdfast/internal/typed"
)

// headSize is how much of a file tells its format.
const headSize = 16

// scanLines reads UTF-8 or what a byte order mark says, with any line ends. It refuses a workbook or another document.
func scanLines(r io.Reader) (*bufio.Scanner, error) {
	buffered := bufio.NewReader(r)
	head, err := buffered.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if _, err := typed.Read(bytes.NewReader(head), headSize); err != nil {
		return nil, errors.New("it is a workbook or another document; save it as CSV")
	}
	lines := bufio.NewScanner(typed.Decoding(buffered))
	lines.Split(splitLine)
	return lines, nil
}

// splitLine is bufio.ScanLines that also ends a line at a carriage return alone.
func splitLine(data []byte, atEOF bool) (advance int, line []byte, err error) {
	end := bytes.IndexAny(data, "\r\n")
	if followed := end >= 0 && end+1 < len(data); followed && data[end] == '\r' && data[end+1] != '\n' {
		return end + 1, data[:end], nil
	}
	return bufio.ScanLines(data, atEOF)
}
