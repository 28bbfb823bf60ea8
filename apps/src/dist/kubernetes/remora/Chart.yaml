apiVersion: v2
name: remora
description: A Remora group on the crash log or the Byzantine log, with any service
version: 0.6.0
