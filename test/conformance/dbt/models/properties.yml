sources:
  - name: raw
    tables:
      - name: people
models:
  - name: customers
    columns:
      - name: email
        data_tests:
          - unique:
              config: {store_failures: true}
