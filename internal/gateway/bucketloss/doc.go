// Package bucketloss applies the rule of sudden losses to a table's buckets and pins at their writer, and keeps the
// list of those that wait for a person. It knows neither S3 nor routes. It stands on packages loss, bucket and tablestore.
package bucketloss
