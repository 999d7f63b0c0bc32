// Package changes says what has changed in a bucket, when and by which access key, and works out the rows that undo
// some of it. It writes nothing, and knows neither S3 nor ledgers. It stands on packages bucket and tablestore.
package changes
