#!/usr/bin/env node
import { runProgram } from '../../../dist/launcher.js';

await runProgram('taosdemo');
