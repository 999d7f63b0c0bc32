// Package clienttest has only tests: aws-sdk-go-v2 and minio-go against the handler, over a table in memory.
// They stand apart because these libraries compile slowly, above all for fuzzing.
package clienttest
