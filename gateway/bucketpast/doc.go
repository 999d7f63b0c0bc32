// Package bucketpast decides how long the past of a vault's buckets is kept, and brings it back: rewinding, holds for
// object lock, expiry of commits, and the daily upkeep. It knows neither S3 nor how a table is stored. It stands on
// packages bucket, tablestore, bucketaccess and bucketvault.
package bucketpast
