package sqlitefile

import "bytes"

// Header is the start of a database.
type Header [100]byte

// SuggestsCipher reports whether a database that SQLite cannot read may be encrypted after its first bytes. Its pages then
// have room for a nonce, or the ciphertext covers a part of the header that is always zero.
func (h Header) SuggestsCipher() bool {
	const reservedPerPage, nonceSize = 20, 16
	return h[reservedPerPage] >= nonceSize || [20]byte(h[72:92]) != [20]byte{}
}

// IsJournal reports whether a file begins as SQLite's write-ahead log or rollback journal does.
func IsJournal(start []byte) bool {
	return bytes.HasPrefix(start, []byte("\x37\x7f\x06")) || bytes.HasPrefix(start, []byte("\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"))
}

// HoldsData reports whether SQLite may apply a journal to its database. An unused one is empty, begins with zeros, or is
// only a header.
func HoldsData(start []byte, size int64) bool {
	const longestHeader = 32
	return size > longestHeader && IsJournal(start)
}

// IsDatabase reports whether the first bytes of a file are those of a database that is not encrypted.
func IsDatabase(start []byte) bool { return bytes.HasPrefix(start, []byte("SQLite format 3\x00")) }
