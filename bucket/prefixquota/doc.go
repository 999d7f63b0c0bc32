// Package prefixquota limits what each top-level prefix of a bucket may hold. The limits are rows of the table, and the
// counts are only in the writer's memory, so no other writer can leave them wrong. It depends on the rows of package
// bucket, and knows neither the journal nor S3.
package prefixquota
