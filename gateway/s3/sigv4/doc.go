// Package sigv4 verifies AWS Signature Version 4 as S3 uses it: in a header, in a presigned URL, in a POST
// form and on the chunks of a body. It tells which access key made a request, and does not know what that key
// may do or what a request means. It stands on net/http and on the standard library's HMAC.
package sigv4
