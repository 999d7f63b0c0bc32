// Package publicacl finds the buckets in which an ACL, and no policy, lets everyone read an object or list the keys.
// It works in small steps, and knows neither clocks nor how the owner is told. It stands on packages bucket and s3.
package publicacl
