package newest

// Bytes returns the approximate size of all cached generations.
func (c *Cache[T]) Bytes() uint64 {
	c.generations.CleanUp()
	return c.generations.WeightedSize()
}
