// Package rows merges Parquet data files of a table into larger ones, and applies their deletes.
// DESIGN.md describes how, and lists the files and tables that it refuses.
package rows
