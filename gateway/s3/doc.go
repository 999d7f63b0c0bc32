// Package s3 serves the S3 protocol over HTTP. It knows requests, rights and S3's errors, and nothing of
// ledgers or nodes. It stands on package bucket for what is stored, and on sigv4, checksum and keys.
package s3
