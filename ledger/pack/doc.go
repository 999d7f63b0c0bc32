// Package pack knows the file that holds many small ledger files of one vault: docs/spec/format.md, "Packs".
// Each file is compressed on its own against a shared dictionary, and the head is stored twice, so
// one damaged byte costs at most one file. It does not know what the files mean or when they are
// packed, and stands on zlib.
package pack
