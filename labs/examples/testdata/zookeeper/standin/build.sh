#!/bin/sh
# It needs: apt-get install zookeeper python3-kazoo
lab image --package zookeeper --tag zookeeper-standin
