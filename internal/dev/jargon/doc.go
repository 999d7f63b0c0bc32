// Package jargon lets tests find the terms of a network in text for the owner of a store.
package jargon
