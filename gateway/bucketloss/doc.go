// Package bucketloss applies the rule of sudden losses to a table's buckets and pins at their writer or at a trustee, and keeps the
// list of those that wait for a person. It knows neither S3 nor routes. It stands on packages loss, lossalarm, bucket and tablestore.
package bucketloss
