// Package statustext words the state of jobs, drills and buckets for status, watch and doctor.
package statustext
