# Prometheus for the three nodes that `failover up` starts.
#   promtool check config prometheus.yml

global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: failover
    # For an installed formation, list its nodes below, and add its CA certificate and a token with the read role:
    # scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/failover-ca.crt
    # authorization:
    #   credentials_file: /etc/prometheus/failover-token
    static_configs:
      - targets: ["127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8082"]
        labels:
          formation: local
