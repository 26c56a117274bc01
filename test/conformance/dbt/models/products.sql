{{ config(materialized='table') }}
select 1 as id, 'anchor' as name
