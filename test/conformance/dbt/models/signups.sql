{{ config(materialized='incremental') }}
select * from {{ ref('people') }}
{% if is_incremental() %} where id > (select max(id) from {{ this }}) {% endif %}
