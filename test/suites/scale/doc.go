// Package scale tests clusters with very many tables. SCALE_TABLES sets their number; the
// default is small.
package scale
