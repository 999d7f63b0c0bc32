// Package accesskeys knows the access keys of an S3 endpoint, what each may do, the private file that holds them, and the
// [Book] of those that were removed or revoked. It does not know signatures, which request needs which action, or how a
// Book reaches other machines. It stands on s3key, tomlfile and atomicfile.
package accesskeys
