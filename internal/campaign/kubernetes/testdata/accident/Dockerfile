FROM localhost/senkei/senkei
COPY accident /accident
ENTRYPOINT ["/accident"]
