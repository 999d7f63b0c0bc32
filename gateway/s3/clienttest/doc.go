// Package clienttest has only tests: aws-sdk-go-v2 and minio-go against the handler, over a table in memory.
// These libraries compile slowly, so the tests stand apart and need the build tag slow.
package clienttest
