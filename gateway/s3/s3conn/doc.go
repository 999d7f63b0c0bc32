// Package s3conn is the S3 client of the benchmark and the demo. It is much lighter than an SDK, because it shares the
// cores with the servers. It knows plain HTTP and Signature Version 4, and neither retries nor escapes names.
package s3conn
