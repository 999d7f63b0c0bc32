package sigv4

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"strconv"
	"strings"
)

// maxLine limits a chunk's header, and all that follows the last chunk. Chunks are not buffered,
// and may have any size.
const maxLine = 4096

// signatureChain verifies signatures of which each covers the one before.
type signatureChain struct {
	signer
	last digest
}

func (c *signatureChain) acceptChunk(content digest, signature string) bool {
	c.last = c.sign("-PAYLOAD", c.last, sha256.Sum256(nil), content)
	return matches(c.last, signature)
}

func (c *signatureChain) acceptTrailer(text, signature string) bool {
	return matches(c.sign("-TRAILER", c.last, sha256.Sum256([]byte(text))), signature)
}

// chunkReader decodes aws-chunked. It returns io.EOF only after the last chunk and the trailer were
// verified, and must not be read after an error.
type chunkReader struct {
	from  *bufio.Reader
	chain *signatureChain // nil if chunks are not signed

	left      int64 // of the current chunk
	hash      hash.Hash
	signature string

	trailerName, trailerValue string
	trailerSigned             bool
}

func (c *chunkReader) Read(p []byte) (int, error) {
	if c.left == 0 {
		if err := c.beginChunk(); err != nil {
			return 0, err
		}
	}
	n, err := c.from.Read(p[:min(int64(len(p)), c.left)])
	if c.chain != nil {
		c.hash.Write(p[:n])
	}
	if c.left -= int64(n); c.left == 0 && err == nil {
		err = c.endChunk()
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// beginChunk returns io.EOF at the valid end of the payload.
func (c *chunkReader) beginChunk() error {
	line, err := c.readLine()
	if err != nil {
		return err
	}
	size, signature, signed := strings.Cut(line, ";chunk-signature=")
	left, err := strconv.ParseUint(size, 16, 63)
	if err != nil || signed != (c.chain != nil) {
		return malformedChunk()
	}
	c.left, c.signature = int64(left), signature
	if left > 0 {
		return nil
	}
	if err := c.verifyChunk(); err != nil {
		return err
	}
	if err := c.readTrailer(); err != nil {
		return err
	}
	return io.EOF
}

func (c *chunkReader) endChunk() error {
	line, err := c.readLine()
	if err != nil {
		return err
	}
	if line != "" {
		return malformedChunk()
	}
	return c.verifyChunk()
}

func (c *chunkReader) verifyChunk() error {
	if c.chain != nil && !c.chain.acceptChunk(digest(c.hash.Sum(nil)), c.signature) {
		return wrongSignature("chunk")
	}
	c.hash.Reset()
	return nil
}

func (c *chunkReader) readLine() (string, error) {
	raw, err := c.from.ReadSlice('\n')
	line, whole := strings.CutSuffix(string(raw), "\r\n")
	switch {
	case err == io.EOF:
		return "", io.ErrUnexpectedEOF
	case err != nil && !errors.Is(err, bufio.ErrBufferFull):
		return "", err
	case !whole:
		return "", malformedChunk()
	}
	return line, nil
}

// readTrailer reads to the end of the body. Clients differ in their line ends and empty lines here.
func (c *chunkReader) readTrailer() error {
	rest, err := io.ReadAll(io.LimitReader(c.from, maxLine+1))
	switch {
	case err != nil:
		return err
	case len(rest) > maxLine:
		return malformedTrailer()
	case !strings.HasSuffix(string(rest), "\n"):
		return io.ErrUnexpectedEOF
	}
	var signed, value, signature string
	for line := range strings.FieldsFuncSeq(string(rest), func(r rune) bool { return r == '\r' || r == '\n' }) {
		name, text, _ := strings.Cut(line, ":")
		switch name, text = strings.ToLower(name), strings.Trim(text, " \t"); {
		case name == "x-amz-trailer-signature" && c.trailerSigned && signature == "":
			signature = text
		case name == c.trailerName && name != "" && signed == "":
			signed, value = name+":"+text+"\n", text
		default:
			return malformedTrailer()
		}
	}
	if c.trailerName != "" && value == "" {
		return malformedTrailer()
	}
	if c.trailerSigned && !c.chain.acceptTrailer(signed, signature) {
		return wrongSignature("trailer")
	}
	c.trailerValue = value
	return nil
}

func malformedChunk() error {
	return badRequest("IncompleteBody", "The body is not in the aws-chunked form that x-amz-content-sha256 announced.")
}

func malformedTrailer() error {
	return badRequest("MalformedTrailerError", "The body must end with the one trailer that x-amz-trailer names, and with nothing else.")
}
