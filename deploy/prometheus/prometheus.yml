# Prometheus for a cluster of three nodes. If you have a Prometheus already, add the job and the rules to its configuration.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - floeberg.rules.yml

scrape_configs:
  # One job for each cluster. Its name must begin with "floeberg".
  - job_name: floeberg
    scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/ca.crt
    static_configs:
      - targets: ["10.0.0.1:8181", "10.0.0.2:8181", "10.0.0.3:8181"]
