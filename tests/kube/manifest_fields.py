"""Flattens a manifest into paths and values, so that two manifests can be compared field by field.

No field is left out. Fields are only rewritten so that two spellings of one behaviour are equal: defaults are dropped, probes and hooks become what they do,
and a volume is described where it is mounted.
"""
import re
import shlex
from collections.abc import Iterator

import yaml

SCRIPT = re.compile(r"[\w-]+\.sh")
PROBES = ("startupProbe", "livenessProbe", "readinessProbe")
PRESENT = "present"
API_DEFAULTS = {
    "automountServiceAccountToken": [True],
    "enableServiceLinks": [True],
    "failureThreshold": [3],
    "hostNetwork": [False],
    "initialDelaySeconds": [0],
    "internalTrafficPolicy": ["Cluster"],
    "periodSeconds": [10],
    "podManagementPolicy": ["OrderedReady"],
    "protocol": ["TCP"],
    "publishNotReadyAddresses": [False],
    "readOnly": [False],
    "revisionHistoryLimit": [10],
    "serviceAccountName": ["default"],
    "sessionAffinity": ["None"],
    "shareProcessNamespace": [False],
    "successThreshold": [1],
    "terminationGracePeriodSeconds": [30],
    "timeoutSeconds": [1],
    "type": ["ClusterIP", "RollingUpdate", "Opaque"],
}


def reachable_text(start: str, files: dict[str, str]) -> str:
    """`start`, followed by every script of a ConfigMap that it names directly or indirectly."""
    text, seen = start, set()
    while names := (set(SCRIPT.findall(text)) & set(files)) - seen:
        seen |= names
        text += "".join(f"\n{files[name]}" for name in sorted(names))
    return text


def accepted_replies(script: str) -> list[str]:
    return sorted(set(re.findall(r"PONG|LOADING|MASTERDOWN", script)))


def probe_action(probe: dict, files: dict[str, str]) -> dict:
    command = " ".join(probe["exec"]["command"])
    text = reachable_text(command, files)
    return {
        "script": re.findall(r"/health/.*", command),
        "pings": bool(re.search(r"\bping\b", text)),
        "pings the configured master": "REDIS_MASTER_HOST" in text,
        "accepts": accepted_replies(text),
        "accepts from the master": [accepted_replies(files[name]) for name in sorted(set(re.findall(r"ping_[a-z]+_master\.sh", text)))],
    }


def hook_action(hook: dict, files: dict[str, str]) -> dict:
    text = reachable_text(" ".join(hook["exec"]["command"]), files).lower()
    commands = re.sub(r"(?m)^\s*(#|echo ).*", "", text)
    return {"pauses clients": "client pause" in commands, "requests a failover": bool(re.search(r"sentinel\w* failover", commands))}


def setting(name: str, text: str) -> list[str]:
    """The values of a Redis setting, as a line of a configuration file or as a command-line option."""
    lines = re.findall(rf"^\s*{name} (.+)$", text, re.MULTILINE)
    options = re.findall(rf"--{name} (.+?)(?= --| \\$|$)", text, re.MULTILINE)
    return sorted({" ".join(shlex.split(value)) for value in lines + options})


def redis_settings(containers: list[dict], files: dict[str, str]) -> dict:
    """The settings that decide which data survive and which commands exist, from start scripts and configuration files."""
    words = [word for container in containers for word in container.get("command", []) + container.get("args", [])]
    config_files = [text for name, text in files.items() if name.endswith(".conf")]
    config = "\n".join([reachable_text("\n".join(words), files), *config_files])
    settings = {name: setting(name, config) for name in ("rename-command", "appendonly", "save")}
    return settings | {"saves to /data": "/data" in (setting("dir", config) or ["/data"])}  # the images' working directory


def by_key(items: list[dict] | None, key: str) -> dict:
    return {item[key]: {name: value for name, value in item.items() if name != key} for item in items or []}


def normalize_container(container: dict, volumes: dict, files: dict[str, str]) -> None:
    container["env"] = by_key(container.get("env"), "name")
    container["ports"] = {port["containerPort"]: port for port in container.get("ports", [])}
    container["volumeMounts"] = {path.rstrip("/"): mount for path, mount in by_key(container.get("volumeMounts"), "mountPath").items()}
    for mount in container["volumeMounts"].values():
        volume = volumes[mount.pop("name")]
        mount.update(volume, kind=next(iter(volume)))
    for probe in filter(None, map(container.get, PROBES)):
        if "exec" in probe:
            probe["exec"] = probe_action(probe, files)
    if probe := container.get("startupProbe"):
        probe["total seconds"] = probe.get("initialDelaySeconds", 0) + probe.get("periodSeconds", 10) * probe.get("failureThreshold", 3)
    for hook in (container.get("lifecycle") or {}).values():
        if "exec" in hook:
            hook["exec"] = hook_action(hook, files)


def normalize_workload(workload: dict, files: dict[str, str]) -> None:
    template = workload["spec"].pop("template")
    pod = workload["pod"] = template["metadata"] | template["spec"]
    containers = (pod.get("initContainers") or []) + pod["containers"]
    if workload["kind"] == "StatefulSet":
        workload["redis"] = redis_settings(containers, files)
    volumes = by_key(pod.get("volumes"), "name")
    volumes |= {claim["metadata"]["name"]: {"claim": claim["spec"]} for claim in workload["spec"].pop("volumeClaimTemplates", [])}
    mounted = {mount["name"] for container in containers for mount in container.get("volumeMounts") or []}
    pod["volumes"] = {name: next(iter(volume)) for name, volume in volumes.items() if name not in mounted}
    for container in containers:
        normalize_container(container, volumes, files)
    for key in ("initContainers", "containers"):
        pod[key] = {container["name"]: container for container in pod.get(key) or []}


def leaves(path: str, value: object) -> Iterator[tuple[str, object]]:
    if isinstance(value, dict):
        for key, child in value.items():
            if child not in API_DEFAULTS.get(key, []):
                yield from leaves(f"{path}.{key}", child)
    elif value not in (None, "", []):
        yield path, value


def objects_of(manifest: str) -> list[dict]:
    # Valkey's chart renders a trailing tab, which PyYAML rejects.
    return [each for each in yaml.safe_load_all(manifest.replace("\t", " ")) if each]


def fields_of(manifest: str) -> dict[str, dict]:
    """The fields of each object, by `Kind/name`. A workload's pod template is under `.pod`."""
    objects = objects_of(manifest)
    files = {name: text for each in objects if each["kind"] == "ConfigMap" for name, text in each.get("data", {}).items()}
    fields = {}
    for each in objects:
        each["metadata"].setdefault("namespace", "default")
        if "template" in each.get("spec", {}):
            normalize_workload(each, files)
        if each["kind"] == "Service":
            each["spec"]["ports"] = {port["port"]: {"targetPort": port["port"]} | port for port in each["spec"]["ports"]}
        if each["kind"] == "Secret":
            each["keys"] = sorted(each.pop("data", {}) | each.pop("stringData", {}))
        fields[f"{each['kind']}/{each['metadata']['name']}"] = dict(leaves("", each))
    return fields


def differences(chart: str, fixture: str) -> dict[str, tuple]:
    """The chart's and the fixture's value at each path where they differ. An object that only one of them has is a single difference."""
    expected, actual = fields_of(chart), fields_of(fixture)
    found = {name: (PRESENT, None) for name in expected.keys() - actual.keys()}
    found |= {name: (None, PRESENT) for name in actual.keys() - expected.keys()}
    for name in expected.keys() & actual.keys():
        for path in expected[name].keys() | actual[name].keys():
            values = expected[name].get(path), actual[name].get(path)
            if values[0] != values[1]:
                found[name + path] = values
    return dict(sorted(found.items()))
