// Numbered jobs on the BullMQ queue "mail". A job appends its number to the file `done`.
// usage: bullmq_jobs.mjs PORT add KIND[,KIND…] NUMBER… | PORT drain | PORT abandon | PORT pause | PORT resume
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Queue, Worker } from "bullmq";

const [port, action, kinds, ...numbers] = process.argv.slice(2);
const connection = { host: "127.0.0.1", port: Number(port) };
const queue = new Queue("mail", { connection });

const OPTIONS = {
  plain: {},
  delayed: { delay: 500 },
  prioritized: { priority: 3 },
  removed: { removeOnComplete: true },
  deduplicated: { deduplication: { id: "report" } },
  child: { parent: { id: "1", queue: "bull:mail" } },
};

async function add() {
  const options = kinds.split(",").map((kind) => OPTIONS[kind]);
  for (const [i, number] of numbers.entries()) await queue.add("job", { number }, options[i % options.length]);
}

async function drain() {
  const run = async (job) => appendFileSync("done", `${job.data.number}\n`);
  const worker = new Worker("mail", run, { connection, stalledInterval: 200 });
  while ((await queue.getJobCountByTypes("waiting", "active", "delayed", "prioritized")) > 0) await sleep(50);
  await worker.close();
}

// Takes a job and exits, as a worker that is killed.
async function abandon() {
  const worker = new Worker("mail", null, { connection, lockDuration: 200, stalledInterval: 200 });
  await worker.getNextJob("token");
}

await { add, drain, abandon, pause: () => queue.pause(), resume: () => queue.resume() }[action]();
process.exit(0);
