// Package checksum knows S3's checksums: their kinds, how a request announces them, and how those of
// parts give that of an object. It does not know signatures or what is stored. It stands on the standard
// library's hashes, and on libraries for CRC-64/NVME and xxHash.
package checksum
