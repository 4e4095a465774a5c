"""The documented CronJob and guard, run from the real container image. tests/packages/image builds it, and runs this module."""
import json
import os
from pathlib import Path

import test_toolkit
from testbed.worker import Worker
from test_toolkit import NAMESPACE
from world.in_cluster import MANIFESTS
from world.kubectl import kubectl

IMAGE = "docker.io/local/redisctl:test"
WANTED = ("test_the_cronjob", "test_the_guard_replaces_a_dead_master_with_no_more_rights_than_its_manifest_gives")


def setUpModule() -> None:
    Worker().import_image(Path(os.environ["REDISCTL_TEST_IMAGE_ARCHIVE"]))


def container_of(made: dict) -> dict:
    return made["spec"].get("jobTemplate", made)["spec"]["template"]["spec"]["containers"][0]


class FromImage(test_toolkit.InCluster):
    @staticmethod
    def workload(manifest: str, namespace: str) -> dict:
        made = json.loads(kubectl("create", "--dry-run=client", "-n", namespace, "-o", "json", "-f", "-", text_in=manifest))
        container_of(made).update(image=IMAGE, imagePullPolicy="Never")
        return made

    def test_its_user_and_programs(self) -> None:
        job = self.workload((MANIFESTS / "job.yaml").read_text(), NAMESPACE)
        # Without a security context, the image decides who runs.
        job["spec"]["template"]["spec"].pop("securityContext", None)
        container_of(job).update(command=["sh", "-ec", "id -u; redis-cli --version; redis-server --version"], args=[], securityContext={})
        self.apply(job)
        self.assertRegex(self.log_of("redisctl-doctor", "Complete"), r"\A65532\nredis-cli \d.*\nRedis server v=")


# The other inherited tests mount the program from the machine.
for name in vars(test_toolkit.InCluster):
    if name.startswith("test_") and name not in WANTED:
        setattr(FromImage, name, None)
